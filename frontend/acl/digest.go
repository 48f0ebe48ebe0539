package acl

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/subtle"
	"fmt"
	"slices"
	"strings"
)

// Digest returns a keyed hash that is equal for two sets of users with the same names, passwords and rules, in whatever
// order they were given. A role is hashed as selectors of the users who hold it, so TextWithoutRoles preserves the
// digest. Without key, the digest is of no help in guessing a password.
func (us *Users) Digest(key string) []byte {
	var all [sha256.Size]byte
	for _, u := range us.byName {
		subtle.XORBytes(all[:], all[:], u.sum())
	}
	mac := hmac.New(sha256.New, []byte(key))
	mac.Write(all[:])
	return mac.Sum(nil)
}

// ListDigest returns the reply to ACL DIGEST: the XOR of the SHA-256 hashes of all Lines. For a user it hashes the name
// and rules, as Valkey does. For a role it hashes the line with a space in front, so that no user's hash can cancel it
// out.
func (us *Users) ListDigest() []byte {
	all := make([]byte, sha256.Size)
	for _, line := range us.Lines() {
		text, isUser := strings.CutPrefix(line, "user ")
		if !isUser {
			text = " " + line
		}
		sum := sha256.Sum256([]byte(text))
		subtle.XORBytes(all, all, sum[:])
	}
	return all
}

// sum returns the SHA-256 of the user in a normalized form.
func (u *User) sum() []byte {
	if u.cached.sum != nil {
		return u.cached.sum
	}
	granted := make([]string, len(u.granted))
	for i, s := range u.granted {
		granted[i] = fmt.Sprintf("%q", [][]string{
			sortedWords(s.describeKeys()), sortedWords(s.describeChannels()), {s.describeDatabases()},
			sortedRuns(strings.Fields(s.describeCommands())),
		})
	}
	slices.Sort(granted)
	passwords := slices.Sorted(slices.Values(u.Passwords()))
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", [][]string{{u.name}, u.Flags(), passwords, granted}))
	u.cached.sum = sum[:]
	return u.cached.sum
}

func sortedWords(text string) []string { return slices.Sorted(strings.FieldsSeq(text)) }

// sortedRuns sorts each run of consecutive rules with the same sign (+ or -). The order within a run has no effect on
// permissions.
func sortedRuns(rules []string) []string {
	start := 0
	for i := range rules {
		if i+1 == len(rules) || rules[i+1][0] != rules[i][0] {
			slices.Sort(rules[start : i+1])
			start = i + 1
		}
	}
	return rules
}
