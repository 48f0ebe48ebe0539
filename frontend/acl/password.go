package acl

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"strings"
)

// passwordHash is the SHA-256 of a password. A password itself is never kept.
type passwordHash [sha256.Size]byte

func (h passwordHash) String() string { return hex.EncodeToString(h[:]) }

// hashOf returns the hash that a rule specifies: it hashes the password after > or <, or parses the hash after # or !.
func hashOf(rule string) (h passwordHash, err error) {
	rest := rule[1:]
	if rule[0] == '>' || rule[0] == '<' {
		return sha256.Sum256([]byte(rest)), nil
	}
	if len(rest) != hex.EncodedLen(len(h)) || strings.ToLower(rest) != rest {
		return h, ErrHash
	}
	if _, err := hex.Decode(h[:], []byte(rest)); err != nil {
		return h, ErrHash
	}
	return h, nil
}

// matches reports whether password is one of the user's passwords. It compares the hashes in constant time.
func (u *User) matches(password []byte) bool {
	h := sha256.Sum256(password)
	found := 0
	for i := range u.passwords {
		found |= subtle.ConstantTimeCompare(h[:], u.passwords[i][:])
	}
	return found == 1
}
