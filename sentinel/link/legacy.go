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

// The legacy proof is all that wire version 2 knows. The one that dials begins:
//
//	SENTINEL PROVE <user> <its myid> <nonce>     +<the other's myid> <nonce>
//	SENTINEL PROVE <HMAC>                        +<HMAC>
//
// Each HMAC covers who speaks, the user, both ids and both nonces. Its key is the SHA-256 of the password, so whoever
// has seen the ACL user can pass it: it is for upgrades only, and seal.go with it.

// nonceBytes is the length of a nonce, and of a proof.
const nonceBytes = 32

// LegacyProof is what both proofs of one connection cover.
type LegacyProof struct {
	User             string
	Dialler, Callee  string // myids
	Dialled, Replied string // nonces, as hex digits
}

// NewNonce draws a nonce.
func NewNonce() string {
	var b [nonceBytes]byte
	_, _ = rand.Read(b[:]) // it never fails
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

// Check compares a dialler's proof with each of a user's keys. It gives the answering proof and what seals the
// connection from then on, or false.
func (p LegacyProof) Check(keys []string, proof string) (answer string, s *Seal, ok bool) {
	given, err := hex.DecodeString(proof)
	found := ""
	for _, key := range keys { // all of them, so that the time does not tell which one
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

// ProveLegacy runs the legacy proof on a connection that was dialled. wanted is the myid that the far end is to have,
// if that is known. A refusal leaves the connection usable.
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
