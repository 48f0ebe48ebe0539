package acl

import (
	"bytes"
	"strings"

	"valkey/frontend/resp"
)

// selectors lists the selectors of a user or role. The first is the root selector; the others were given in
// parentheses.
type selectors []*selector

func (ss selectors) clone() selectors {
	out := make(selectors, len(ss))
	for i, s := range ss {
		out[i] = s.clone()
	}
	return out
}

// apply applies one rule. clearselectors and "(…)" change the list; any other rule goes to the root selector.
func (ss *selectors) apply(us *Users, rule string) error {
	switch {
	case rule == "":
	case strings.EqualFold(rule, "clearselectors"):
		*ss = (*ss)[:1]
	case rule[0] == '(' && rule[len(rule)-1] == ')':
		s, err := us.readSelector(rule[1 : len(rule)-1])
		if err != nil {
			return err
		}
		*ss = append(*ss, s)
	default:
		return (*ss)[0].apply(us.commands, rule)
	}
	return nil
}

// readSelector parses the text between a selector's parentheses.
func (us *Users) readSelector(text string) (*selector, error) {
	s := newSelector(us.commands, us.anyChannel)
	words, ok := resp.SplitWords(bytes.Clone([]byte(text)), nil)
	if !ok {
		return nil, ErrSyntax
	}
	for _, word := range words {
		// In an ACL file, a word that ends in ")" would look like the end of the selector.
		if len(word) == 0 || word[len(word)-1] == ')' {
			return nil, ErrSyntax
		}
		if err := s.apply(us.commands, string(word)); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// Permissions are the rules of one selector, as ACL GETUSER shows them.
type Permissions struct{ Commands, Keys, Channels, Databases string }

func (ss selectors) permissions() []Permissions {
	out := make([]Permissions, len(ss))
	for i, s := range ss {
		out[i] = Permissions{s.describeCommands(), s.describeKeys(), s.describeChannels(), s.describeDatabases()}
	}
	return out
}

// describe returns the rules that recreate the list.
func (ss selectors) describe() string {
	words := []string{ss[0].describe()}
	for _, s := range ss[1:] {
		words = append(words, "("+quoteRules(s.describe())+")")
	}
	return strings.Join(words, " ")
}

// quoteRules quotes the rules in text that contain quotes, tabs or carriage returns. Rules inside parentheses, unlike
// others, are unquoted when they are parsed.
func quoteRules(text string) string {
	rules := strings.Split(text, " ")
	for i, rule := range rules {
		if strings.ContainsAny(rule, "\"'\t\r") {
			rules[i] = string(resp.AppendQuoted(nil, rule))
		}
	}
	return strings.Join(rules, " ")
}
