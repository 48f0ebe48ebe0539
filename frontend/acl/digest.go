package acl

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/subtle"
	"fmt"
	"slices"
	"strings"
)

// Digest is equal for two sets of users that have the same names, passwords and rules, in whichever order those were
// given. Without the key it is of no help in guessing a password.
func (us *Users) Digest(key string) []byte {
	var all [sha256.Size]byte
	for _, u := range us.byName {
		subtle.XORBytes(all[:], all[:], u.sum())
	}
	mac := hmac.New(sha256.New, []byte(key))
	mac.Write(all[:])
	return mac.Sum(nil)
}

// sum is the hash of the user in a normal form.
func (u *User) sum() []byte {
	if u.cached.sum != nil {
		return u.cached.sum
	}
	selectors := make([]string, len(u.selectors))
	for i, s := range u.selectors {
		selectors[i] = fmt.Sprintf("%q", [][]string{
			sortedWords(s.describeKeys()), sortedWords(s.describeChannels()), {s.describeDatabases()},
			sortedRuns(strings.Fields(s.describeCommands())),
		})
	}
	slices.Sort(selectors)
	passwords := slices.Sorted(slices.Values(u.Passwords()))
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", [][]string{{u.name}, u.Flags(), passwords, selectors}))
	u.cached.sum = sum[:]
	return u.cached.sum
}

func sortedWords(text string) []string { return slices.Sorted(strings.FieldsSeq(text)) }

// sortedRuns sorts each run of rules that have the same sign. Only the order of the runs has a meaning.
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
