package search

import (
	"slices"

	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/server/engine"
	"valkey/server/search"
)

// The commands for the dictionaries of FT.SPELLCHECK. A dictionary is a sorted list of words.
var (
	DictAdd = engine.Command{
		Spec: command.Spec{
			Name: "ft.dictadd", Since: sinceAdded, Complexity: forWords, Summary: "Adds words to a dictionary.",
			Arity: -3, Flags: command.Write | command.DenyOOM, Args: dictionaryArgs,
		},
		Run: changing(func(ch *change) error { return ch.editDictionary(union) }),
	}
	DictDel = engine.Command{
		Spec: command.Spec{
			Name: "ft.dictdel", Since: sinceAdded, Complexity: forWords, Summary: "Removes words from a dictionary.",
			Arity: -3, Flags: command.Write, Args: dictionaryArgs,
		},
		Run: changing(func(ch *change) error { return ch.editDictionary(without) }),
	}
	DictDump = engine.Command{
		Spec: command.Spec{
			Name: "ft.dictdump", Since: sinceAdded, Complexity: forWords, Summary: "Returns the words of a dictionary.",
			Arity: 2, Flags: command.Readonly, Args: dictionaryArgs[:1],
		},
		Run: handler(func(m *module, c *engine.Call) error {
			m.layout(c).writeSet(c.Reply, m.List(c.Client.DB, search.DictionarySubject(string(c.Argv[1]))))
			return nil
		}),
	}
)

const forWords = "O(N) for N words in the list"

var dictionaryArgs = []command.Arg{command.Str("dictionary"), command.Str("word").Many()}

// editDictionary applies edit to a dictionary and the command's words, and replies with the number of words added or
// removed.
func (ch *change) editDictionary(edit func(words, given []string) []string) error {
	subject := search.DictionarySubject(ch.args[0])
	old := ch.m.List(ch.db, subject)
	words := edit(old, slices.Compact(slices.Sorted(slices.Values(ch.args[1:]))))
	changed := max(len(words)-len(old), len(old)-len(words))
	return ch.setList(subject, words, func(w *resp.Writer) { w.Int(int64(changed)) })
}

// contains, union and without work on sorted lists without duplicates, and do not modify them.

func contains(words []string, word string) bool {
	_, found := slices.BinarySearch(words, word)
	return found
}

func union(words, given []string) []string {
	all := make([]string, 0, len(words)+len(given))
	for _, word := range given {
		at, found := slices.BinarySearch(words, word)
		all, words = append(append(all, words[:at]...), word), words[at+oneIf(found):]
	}
	return append(all, words...)
}

func without(words, given []string) []string {
	return slices.DeleteFunc(slices.Clone(words), func(word string) bool { return contains(given, word) })
}
