package search

import (
	"slices"
	"strings"

	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/server/search"
	"valkey/server/search/text"
)

// The commands for an index's groups of synonyms. A query expands its words, so a change needs no backfill.
var (
	SynUpdate = engine.Command{
		Spec: command.Spec{
			Name: "ft.synupdate", Since: sinceAdded, Complexity: forWords, Summary: "Adds words to a group of synonyms.",
			Arity: -4, Flags: command.Write | command.DenyOOM,
			Args: []command.Arg{
				indexArg, command.Str("group"), command.Token("skipinitialscan", "SKIPINITIALSCAN").Opt(),
				command.Str("word").Many(),
			},
		},
		Run: changing((*change).updateSynonyms),
	}
	SynDump = engine.Command{
		Spec: command.Spec{
			Name: "ft.syndump", Since: sinceAdded, Complexity: forWords,
			Summary: "Returns the words that have synonyms, each with its groups.",
			Arity:   2, Flags: command.Readonly, Args: []command.Arg{indexArg},
		},
		Run: handler((*module).dumpSynonyms),
	}
)

// synonyms is the sorted list of an index's synonym entries. Each is a word in lower case, a zero byte, and the name of
// a group that the word is in.
type synonyms []string

func (m *module) synonyms(ix *search.Index) synonyms {
	return m.List(ix.DB(), search.SynonymsSubject(ix.Schema.Name))
}

func splitSynonym(entry string) (word, group string) {
	word, group, _ = strings.Cut(entry, "\x00")
	return word, group
}

// groupsOf returns the groups of a word.
func (s synonyms) groupsOf(word string) (groups []string) {
	from, _ := slices.BinarySearch(s, word+"\x00")
	to, _ := slices.BinarySearch(s, word+"\x01")
	for _, entry := range s[from:max(from, to)] {
		_, group := splitSynonym(entry)
		groups = append(groups, group)
	}
	return groups
}

// of returns the synonyms of word: the other words in its groups.
func (s synonyms) of(word string) (others []string) {
	groups := s.groupsOf(word)
	if len(groups) == 0 {
		return nil
	}
	for _, entry := range s {
		if other, group := splitSynonym(entry); other != word && contains(groups, group) {
			others = append(others, other)
		}
	}
	return slices.Compact(others)
}

func (ch *change) updateSynonyms() error {
	ix, err := ch.writable(ch.args[0])
	if err != nil {
		return err
	}
	group, words := ch.args[1], ch.args[2:]
	if strings.EqualFold(words[0], "SKIPINITIALSCAN") {
		words = words[1:]
	}
	var entries []string
	for _, word := range words {
		if word == "" || strings.Contains(word, "\x00") {
			return errSynonym
		}
		entries = append(entries, text.Lower(word)+"\x00"+group)
	}
	slices.Sort(entries)
	return ch.setList(search.SynonymsSubject(ix.Schema.Name), union(ch.m.synonyms(ix), slices.Compact(entries)), nil)
}

func (m *module) dumpSynonyms(c *engine.Call) error {
	ix, err := m.index(c, string(c.Argv[1]))
	if err != nil {
		return err
	}
	all := m.synonyms(ix)
	words := make([]string, len(all))
	for i, entry := range all {
		words[i], _ = splitSynonym(entry)
	}
	words = slices.Compact(words)
	m.layout(c).beginValues(c.Reply, len(words))
	for _, word := range words {
		c.Reply.BulkString(word)
		layout{}.writeSet(c.Reply, all.groupsOf(word))
	}
	return nil
}
