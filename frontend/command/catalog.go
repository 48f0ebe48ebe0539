package command

import (
	"errors"
	"strings"
)

// A Catalog holds the declarations of a server's commands, without their handlers. COMMAND and ACL work on it.
type Catalog struct {
	// decls is indexed by ID. The built-in commands come first, sorted by name and each followed by its sorted
	// subcommands; then come the commands of module libraries.
	decls []*Decl
	// top holds the top-level commands, in the order in which they were added.
	top   []*Decl
	index nameIndex

	Categories *Categories
}

// find is Find with an ID in place of the declaration. It returns -1 for an unknown command or an empty call.
func (c *Catalog) find(argv [][]byte) (id int32, ok bool) {
	if len(argv) == 0 {
		return -1, false
	}
	id = c.index.find(argv[0])
	if id < 0 {
		return id, false
	}
	d := c.decls[id]
	if len(d.Subs) == 0 || len(argv) == 1 {
		return id, true
	}
	if sub := d.subs.find(argv[1]); sub >= 0 {
		return sub, true
	}
	return id, false
}

// Find looks up the command or subcommand that argv calls, ignoring case and arity. For an unknown command it returns
// nil. For a container, such as CONFIG, it returns the container with false if argv[1] is not one of its subcommands,
// and with true if there is no argv[1].
func (c *Catalog) Find(argv [][]byte) (d *Decl, ok bool) {
	id, ok := c.find(argv)
	if id < 0 {
		return nil, false
	}
	return c.decls[id], ok
}

// ByFullName returns the command or subcommand ("client|list") with a full name, ignoring case, or nil.
func (c *Catalog) ByFullName(name []byte) *Decl {
	var argv [2][]byte
	n := 0
	for part := range strings.SplitSeq(string(name), "|") {
		if n == len(argv) {
			return nil
		}
		argv[n] = []byte(part)
		n++
	}
	d, ok := c.Find(argv[:n])
	if !ok || (n == 2) != (d.Parent != nil) {
		return nil
	}
	return d
}

// NameOf returns the name by which clients call a command, given its declared name. It is empty if Rename has removed
// the command.
func (c *Catalog) NameOf(declared string) string {
	if id := c.index.find([]byte(declared)); id >= 0 && c.decls[id].Name == declared {
		return declared
	}
	for i, key := range c.index.keys {
		if c.decls[key.id].Name == declared {
			return c.index.names[i]
		}
	}
	return ""
}

// Len is one more than the largest ID. It never shrinks.
func (c *Catalog) Len() int { return len(c.decls) }

// Decl returns the command or subcommand with the given ID. The result may be marked as Dropped.
func (c *Catalog) Decl(id int) *Decl { return c.decls[id] }

// Commands lists the top-level commands. Their subcommands are in Decl.Subs.
func (c *Catalog) Commands() []*Decl { return c.top }

// All yields every command and subcommand in ID order, including those that Rename has renamed or disabled.
func (c *Catalog) All(yield func(*Decl) bool) {
	for _, d := range c.decls {
		if !d.Dropped && !yield(d) {
			return
		}
	}
}

// The errors for an invalid change to a table.
var (
	// ErrNoSuchCommand means that the table has no command of that name.
	ErrNoSuchCommand = errors.New("no such command")
	// ErrNameTaken means that the table has the new name already.
	ErrNameTaken = errors.New("a command with the new name already exists")
)
