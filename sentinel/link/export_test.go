package link

import "encoding/hex"

// Insist exports insist, which dials with fast retries, to the tests outside of the package.
var Insist = insist

// OfDialler returns the HMAC that a dialler with password sends.
func (p LegacyProof) OfDialler(password string) string {
	return hex.EncodeToString(p.sum(HashOf(password), byDialler))
}

// Seals returns the encryption keys of both ends of a connection that was authenticated with password.
func (p LegacyProof) Seals(password string) (dialler, callee *Seal) {
	key := HashOf(password)
	a, b := p.sum(key, fromDialler), p.sum(key, fromCallee)
	return &Seal{out: a, in: b}, &Seal{out: b, in: a}
}
