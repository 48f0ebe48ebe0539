package acl

import (
	"strings"

	"valkey/frontend/command"
)

// Commands are what rules speak of: all commands of a server by their declared names, whatever rename-command has made
// of them.
type Commands struct {
	byName     map[string]*command.Decl
	categories *command.Categories
	words      int // of a bit set over their IDs
}

// NewCommands makes it of a server's catalog, as that is now.
func NewCommands(catalog *command.Catalog) *Commands {
	c := &Commands{
		byName: make(map[string]*command.Decl), categories: catalog.Categories, words: catalog.Len()/bitsPerWord + 1,
	}
	for d := range catalog.All {
		c.byName[strings.ToLower(d.FullName)] = d
	}
	return c
}

// find gives a command or subcommand ("client|list") by its full name in lower case, or nil.
func (c *Commands) find(fullName string) *command.Decl { return c.byName[fullName] }

// bitset is a set of command IDs.
type bitset []uint64

const bitsPerWord = 64

// has takes any ID: the set of a deleted user, whose client may still be running a transaction, does not grow.
func (b bitset) has(id int) bool {
	word := uint(id) / bitsPerWord
	return word < uint(len(b)) && b[word]&(1<<(uint(id)%bitsPerWord)) != 0
}

func (b bitset) set(id int, on bool) {
	if on {
		b[id/bitsPerWord] |= 1 << (id % bitsPerWord)
	} else {
		b[id/bitsPerWord] &^= 1 << (id % bitsPerWord)
	}
}

func (b bitset) fill(on bool) {
	var word uint64
	if on {
		word = ^word
	}
	for i := range b {
		b[i] = word
	}
}

// withholds reports whether a category is withheld from any command.
func (c *Commands) withholds(category command.Category) bool {
	for _, d := range c.byName {
		if d.Withheld&category != 0 {
			return true
		}
	}
	return false
}
