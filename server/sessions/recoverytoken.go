package sessions

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"

	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/protocol/keep"
	"valkey/server/sessions/receipts"
)

func newRecoveryToken() (t keep.RecoveryToken) {
	rand.Read(t[:]) // rand.Read never fails.
	return t
}

func newSecret() string { return rand.Text() }

// hasSecret reports whether cl, which may be nil, is the kept session that was given secret.
func hasSecret(cl *session.Client, secret string) bool {
	return cl != nil && cl.Kept != nil && subtle.ConstantTimeCompare([]byte(cl.Kept.Secret), []byte(secret)) == 1
}

func keyOf(t keep.RecoveryToken) receipts.Key {
	sum := sha256.Sum256(t[:])
	return receipts.Key(sum[:len(receipts.Key{})])
}

// cipherOf returns AES-GCM with the recovery token as the key. That cannot fail, as a token has a valid key length.
func cipherOf(t keep.RecoveryToken) cipher.AEAD {
	block, _ := aes.NewCipher(t[:])
	aead, _ := cipher.NewGCMWithRandomNonce(block)
	return aead
}

// seal encrypts a session's state script, the commands that recreate the session, because it contains passwords. The
// key is the session's recovery token t. user is the ACL user that the script logs in as.
func seal(t keep.RecoveryToken, user string, state []byte) []byte {
	return cipherOf(t).Seal(nil, nil, resp.AppendCommand(nil, []byte(user), state), nil)
}

func unseal(t keep.RecoveryToken, sealed []byte) (user string, state []byte, ok bool) {
	plain, err := cipherOf(t).Open(nil, nil, sealed, nil)
	if err != nil {
		return "", nil, false
	}
	words, _, _ := new(resp.Parser).Next(plain, nil, &resp.Limits{BulkMax: len(plain)})
	if len(words) != 2 {
		return "", nil, false
	}
	return string(words[0]), words[1], true
}
