package acl

import (
	"strings"

	"valkey/frontend/command"
)

// Commands is the set of commands that ACL rules can name. Rules use the declared names, regardless of rename-command.
type Commands struct {
	byName     map[string]*command.Decl
	categories *command.Categories
	// words is the length of a bitset that can hold every command ID.
	words int
}

// NewCommands returns a snapshot of the commands that are currently in catalog.
func NewCommands(catalog *command.Catalog) *Commands {
	c := &Commands{
		byName: make(map[string]*command.Decl), categories: catalog.Categories, words: catalog.Len()/bitsPerWord + 1,
	}
	for d := range catalog.All {
		c.byName[strings.ToLower(d.FullName)] = d
	}
	return c
}

// find returns a command or subcommand ("client|list") by its full name in lower case, or nil.
func (c *Commands) find(fullName string) *command.Decl { return c.byName[fullName] }

// bitset is a set of command IDs.
type bitset []uint64

const bitsPerWord = 64

// has reports whether id is in the set. The id may be out of range: a deleted user's set does not grow when commands
// are added, and its client may still be running a transaction.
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

// withholds reports whether any command is exempt from "+@category" although its flags imply that category; see
// Spec.Withheld.
func (c *Commands) withholds(category command.Category) bool {
	for _, d := range c.byName {
		if d.Withheld&category != 0 {
			return true
		}
	}
	return false
}
