package link

import "encoding/hex"

// Insist is exported for the tests outside of the package.
var Insist = insist

// OfDialler is the proof that a dialler gives.
func (p LegacyProof) OfDialler(password string) string {
	return hex.EncodeToString(p.sum(HashOf(password), byDialler))
}

// Seals are both ends' seals of a connection that was proven with a password.
func (p LegacyProof) Seals(password string) (dialler, callee *Seal) {
	key := HashOf(password)
	a, b := p.sum(key, fromDialler), p.sum(key, fromCallee)
	return &Seal{out: a, in: b}, &Seal{out: b, in: a}
}
