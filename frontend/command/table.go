package command

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
)

// commandsMax limits the distinct commands and subcommands over a table's lifetime, since an ID is never reused for
// another name.
const commandsMax = 8192

// An Entry is a declared command in a Table, with its handler.
type Entry[H any] struct {
	Run H
	Decl
}

// A Snapshot is one version of a Table's contents.
type Snapshot[H any] struct {
	Catalog
	entries []*Entry[H] // indexed by Decl.ID
}

// Lookup is Catalog.Find, but returns the Entry, which includes the handler.
func (s *Snapshot[H]) Lookup(argv [][]byte) (e *Entry[H], ok bool) {
	id, ok := s.find(argv)
	if id < 0 {
		return nil, false
	}
	return s.entries[id], ok
}

// A Table holds all commands of a server, with their declarations and handlers. Changes are copy-on-write: the only
// write to an existing entry marks it as Dropped.
type Table[H any] struct {
	Snapshot[H]
	shared atomic.Pointer[Snapshot[H]]
}

// NewTable builds a table from a server's command families. It panics if a declaration is wrong; see Spec.Check.
func NewTable[H any](families ...[]Command[H]) *Table[H] {
	t := &Table[H]{}
	t.Categories = &Categories{}
	t.Categories.use((categoryEnd - 1) &^ ofModules)
	if err := t.Add(slices.Concat(families...)); err != nil {
		panic("BUG: command: " + err.Error())
	}
	return t
}

// Shared returns the latest snapshot, in which any goroutine may look commands up while the owner changes the table.
func (t *Table[H]) Shared() *Snapshot[H] { return t.shared.Load() }

// Add adds commands with their subcommands, all or none. It returns ErrNameTaken if a name is in use.
func (t *Table[H]) Add(commands []Command[H]) error {
	next := t.draft()
	for _, c := range sortedByName(commands) {
		if err := next.add(&c); err != nil {
			return err
		}
	}
	t.commit(next)
	return nil
}

// Replace exchanges a loaded module's command, with all its subcommands, for another declaration of the same name.
func (t *Table[H]) Replace(c Command[H]) error {
	old := t.ByFullName([]byte(c.Name))
	if old == nil || !old.Library || old.Module != c.Module {
		return fmt.Errorf("%s: %w", c.Name, ErrNoSuchCommand)
	}
	next := t.draft()
	next.drop(old)
	if err := next.add(&c); err != nil {
		return err
	}
	t.commit(next)
	return nil
}

// Remove removes the commands of a module library. It also removes the library's categories, except those that a
// remaining command has, or for which named reports that an ACL rule still refers to them.
func (t *Table[H]) Remove(module string, named func(category string) bool) {
	next := t.draft()
	for _, d := range t.top {
		if d.Library && d.Module == module {
			next.drop(d)
		}
	}
	t.commit(next)
	var used Category
	for d := range t.All {
		used |= d.Categories
	}
	t.Categories.release(module, func(c Category, name string) bool { return used&c != 0 || named(name) })
}

// Rename implements rename-command: the command can be called only as to, or not at all if to is empty. Replies keep
// using the declared name.
func (t *Table[H]) Rename(from, to string) error {
	id := t.index.find([]byte(from))
	if id < 0 {
		return ErrNoSuchCommand
	}
	if to != "" && t.index.has(to) {
		return ErrNameTaken
	}
	next := t.draft()
	next.index.remove(from)
	if to == "" {
		next.unlist(t.decls[id])
	} else {
		next.index.add(to, id)
	}
	t.commit(next)
	return nil
}

// draft is the next snapshot of a table, while it is being built.
type draft[H any] struct {
	Snapshot[H]
	// ids maps every full name that the table has ever had, in lower case, to its ID.
	ids     map[string]int
	dropped []*Decl
}

func (t *Table[H]) draft() *draft[H] {
	n := &draft[H]{Snapshot: t.Snapshot, ids: make(map[string]int)}
	n.decls = slices.Clone(t.decls)
	n.top = slices.Clone(t.top)
	n.entries = slices.Clone(t.entries)
	n.index = t.index.clone()
	for _, d := range t.decls {
		n.ids[foldName(d.FullName)] = d.ID
	}
	return n
}

func (t *Table[H]) commit(n *draft[H]) {
	for _, d := range n.dropped {
		d.Dropped = true
	}
	t.Snapshot = n.Snapshot
	for d := range t.All {
		t.Categories.use(d.Categories)
	}
	t.shared.Store(&n.Snapshot)
}

func sortedByName[H any](c []Command[H]) []Command[H] {
	return slices.SortedFunc(slices.Values(c), func(a, b Command[H]) int { return cmp.Compare(a.Name, b.Name) })
}

// add adds a command with its subcommands.
func (n *draft[H]) add(c *Command[H]) error {
	if n.index.has(c.Name) {
		return fmt.Errorf("%s is declared twice: %w", c.Name, ErrNameTaken)
	}
	parent, err := n.place(c, nil)
	if err != nil {
		return err
	}
	n.top = append(n.top, parent)
	n.index.add(parent.Name, int32(parent.ID))
	for _, c := range sortedByName(c.Sub) {
		sub, err := n.place(&c, parent)
		if err != nil {
			return err
		}
		parent.Subs = append(parent.Subs, sub)
		parent.subs.add(sub.Name, int32(sub.ID))
	}
	return nil
}

// place completes a declaration and stores it under an ID. A name that was in the table before gets its old ID back.
func (n *draft[H]) place(c *Command[H], parent *Decl) (*Decl, error) {
	e := &Entry[H]{Run: c.Run, Decl: Decl{Spec: c.Spec, FullName: c.Name, Parent: parent}}
	d := &e.Decl
	if parent != nil {
		d.FullName = parent.Name + "|" + c.Name
		if len(c.Sub) > 0 {
			return nil, fmt.Errorf("%s: subcommands do not nest", d.FullName)
		}
	}
	if c.Module != "" && !c.Library {
		d.FullName = strings.ToUpper(d.FullName)
	}
	if err := c.Check(); err != nil {
		return nil, fmt.Errorf("%s: %w", d.FullName, err)
	}
	d.complete(len(c.Sub) > 0)
	name := foldName(d.FullName)
	id, known := n.ids[name]
	switch {
	case known && !n.decls[id].Dropped && !slices.Contains(n.dropped, n.decls[id]):
		return nil, fmt.Errorf("%s is declared twice: %w", d.FullName, ErrNameTaken)
	case !known && len(n.decls) == commandsMax:
		return nil, fmt.Errorf("%s: a server cannot have more than %d commands", d.FullName, commandsMax)
	case !known:
		id = len(n.decls)
		n.decls, n.entries = append(n.decls, nil), append(n.entries, nil)
	}
	d.ID = id
	n.ids[name] = id
	n.decls[id] = d
	n.entries[id] = e
	return d, nil
}

// drop removes a command and its subcommands.
func (n *draft[H]) drop(d *Decl) {
	n.index.remove(d.Name)
	n.unlist(d)
	n.dropped = append(append(n.dropped, d), d.Subs...)
}

func (n *draft[H]) unlist(d *Decl) {
	n.top = slices.DeleteFunc(n.top, func(o *Decl) bool { return o == d })
}
