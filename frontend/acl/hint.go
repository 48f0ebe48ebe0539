package acl

import (
	"slices"
	"strings"

	"valkey/internal/textfile"
)

// The messages in this file go to the log and to clients, so they never quote a rule: it may be a password.

// refusalHint names the likely cause of a refused line of an ACL file, or returns "".
func refusalHint(line string, words []string) string {
	isComment := func(w string) bool {
		_, err := hashOf(w)
		return w[0] == '#' && err != nil && len(w) < shortestHashTypo || w == ";" || w == "//"
	}
	switch suspect := textfile.Suspect(line); {
	case suspect != "":
		return suspect
	case slices.ContainsFunc(words, isComment):
		return "A comment needs a separate line that begins with #."
	case strings.ContainsAny(line, `"'`):
		return "ACL files have no quoting. Give a password that contains spaces as #<its SHA-256 in hex>."
	case words[0] != "user" && words[0] != "role":
		return `Write each user on one line that begins with "user" in lower case, and each role on one with "role".`
	case slices.ContainsFunc(words, isSplitRoleList):
		return "Separate roles with commas alone, as in role=a,b."
	case slices.ContainsFunc(words, hasStrayComma):
		return "Separate rules with spaces, not commas."
	}
	return ""
}

func isSplitRoleList(word string) bool {
	return strings.HasPrefix(word, "role=") && strings.HasSuffix(word, ",")
}

// hasStrayComma reports whether a word has a comma outside a list of roles.
func hasStrayComma(word string) bool {
	return strings.Contains(word, ",") && !strings.HasPrefix(word, "role=")
}

// shortestHashTypo is the length from which a word that begins with # is taken for a damaged hash, not a comment.
const shortestHashTypo = 32

// doubt explains why a line that loads may not mean what its author wanted, or returns "".
func doubt(line string, words []string) string {
	for i, word := range words[1:] {
		word = strings.Trim(word, "\t")
		isName := i == 0
		if !isName && word != "" {
			word = word[1:] // Skip the sign that introduces a password or pattern.
		}
		switch {
		case isName && word == "":
			return `Two spaces follow "user", so the name is empty: remove one.`
		case strings.Contains(word, "\t"):
			return "A tab inside a rule is part of that rule: separate rules with spaces."
		case len(word) > 1 && strings.ContainsAny(word[:1], `"'`) && word[0] == word[len(word)-1]:
			return "ACL files have no quoting, so the quotes are part of the name, password or pattern: remove them."
		case strings.HasPrefix(word, "${"):
			return "Variables are not expanded: write the value itself."
		}
	}
	return textfile.Suspect(line)
}
