package link

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"net"
	"strings"
)

// The legacy proof is the only login that sentinels of wire version 2 support. The dialler begins:
//
//	SENTINEL PROVE <user> <its myid> <nonce>     +<the other's myid> <nonce>
//	SENTINEL PROVE <HMAC>                        +<HMAC>
//
// Each HMAC covers the sender's side, the user, both ids and both nonces. Its key is the SHA-256 of the password, so
// anyone who has seen the ACL user can pass the proof. It is therefore for upgrades only, as is seal.go.

// nonceBytes is the length of a nonce, and of a proof.
const nonceBytes = 32

// LegacyProof holds the values that both HMACs of one legacy login cover.
type LegacyProof struct {
	User string
	// Dialler and Callee are the myids of the two sentinels.
	Dialler, Callee string
	// Dialled and Replied are the dialler's and the callee's nonces, in hex.
	Dialled, Replied string
}

// NewNonce returns a random nonce in hex.
func NewNonce() string {
	var b [nonceBytes]byte
	_, _ = rand.Read(b[:]) // rand.Read never fails.
	return hex.EncodeToString(b[:])
}

// sum is the HMAC over the proof's fields for one purpose.
func (p LegacyProof) sum(key, purpose string) []byte {
	m := hmac.New(sha256.New, []byte(key))
	for _, field := range []string{purpose, p.User, p.Dialler, p.Callee, p.Dialled, p.Replied} {
		m.Write(binary.LittleEndian.AppendUint32(nil, uint32(len(field))))
		m.Write([]byte(field))
	}
	return m.Sum(nil)
}

// The purposes of an HMAC.
const (
	byDialler   = "dialler knows"
	byCallee    = "callee knows"
	fromDialler = "dialler seals"
	fromCallee  = "callee seals"
)

// Check verifies the dialler's proof against each of keys, the user's password hashes. On a match it returns the
// callee's answering proof, and the Seal that encrypts the connection from then on.
func (p LegacyProof) Check(keys []string, proof string) (answer string, s *Seal, ok bool) {
	given, err := hex.DecodeString(proof)
	found := ""
	for _, key := range keys { // Try every key, so that the timing does not reveal which one matched.
		if hmac.Equal(given, p.sum(key, byDialler)) {
			found = key
		}
	}
	if err != nil || found == "" {
		return "", nil, false
	}
	return hex.EncodeToString(p.sum(found, byCallee)), &Seal{
		out: p.sum(found, fromCallee), in: p.sum(found, fromDialler),
	}, true
}

// ProveLegacy runs the dialler's side of the old challenge-response login between sentinels; see [LegacyProof]. wanted
// is the myid that the peer must have, or "" if unknown. A refusal leaves the connection usable.
func ProveLegacy(conn net.Conn, user, password, myid, wanted string) (*Seal, error) {
	p := LegacyProof{User: user, Dialler: myid, Dialled: NewNonce()}
	line, err := Ask(conn, "SENTINEL", "PROVE", p.User, p.Dialler, p.Dialled)
	switch {
	case err != nil:
		return nil, err
	case strings.HasPrefix(line, "-"):
		return nil, refusedProof(line)
	}
	ok := false
	if p.Callee, p.Replied, ok = strings.Cut(strings.TrimPrefix(line, "+"), " "); !ok || len(p.Replied) != 2*nonceBytes {
		return nil, fmt.Errorf("a challenge is malformed: %.100q", line)
	}
	if p.Callee == myid || wanted != "" && p.Callee != wanted {
		return nil, fmt.Errorf("another sentinel answers there: %.100q", p.Callee)
	}
	key := HashOf(password)
	if line, err = Ask(conn, "SENTINEL", "PROVE", hex.EncodeToString(p.sum(key, byDialler))); err != nil {
		return nil, err
	}
	answer, err := hex.DecodeString(strings.TrimPrefix(line, "+"))
	switch {
	case strings.HasPrefix(line, "-"):
		return nil, fmt.Errorf("the peer refuses the password: %.100s", line[1:])
	case err != nil || !hmac.Equal(answer, p.sum(key, byCallee)):
		return nil, errImpostor
	}
	return &Seal{out: p.sum(key, fromDialler), in: p.sum(key, fromCallee)}, nil
}
