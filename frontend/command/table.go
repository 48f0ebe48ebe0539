package command

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
)

// commandsMax is how many different commands and subcommands a table can have during its life: IDs are not given to
// other names again.
const commandsMax = 8192

// An Entry is a declared command in a Table, with its handler.
type Entry[H any] struct {
	Run H
	Decl
}

// A Snapshot is a Table as it was between two changes.
type Snapshot[H any] struct {
	Catalog
	entries []*Entry[H] // by ID
}

// Lookup is Catalog.Find with what runs the command.
func (s *Snapshot[H]) Lookup(argv [][]byte) (e *Entry[H], ok bool) {
	id, ok := s.find(argv)
	if id < 0 {
		return nil, false
	}
	return s.entries[id], ok
}

// A Table is all commands of a server: the declarations, and what runs each. A change builds new slices, and writes to
// no entry but to mark it as Dropped.
type Table[H any] struct {
	Snapshot[H]
	shared atomic.Pointer[Snapshot[H]]
}

// NewTable makes a table of a server's families. It panics if a declaration is wrong: see Spec.Check.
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

// Add adds commands with their subcommands, all or none. A name that is taken gives ErrNameTaken.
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

// Replace exchanges a library's command, with all its subcommands, for another declaration of the same name.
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

// Remove removes the commands of a library, and its categories unless a command has them or named says that they are
// still referred to.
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

// Rename lets a command be called by another name only, and not at all if that is empty. Its replies keep the declared
// name.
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
	ids     map[string]int // of every full name that the table has ever had, in lower case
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

// place completes a declaration and gives it an ID: the one that its name had before, if any.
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

// drop takes a command out with its subcommands.
func (n *draft[H]) drop(d *Decl) {
	n.index.remove(d.Name)
	n.unlist(d)
	n.dropped = append(append(n.dropped, d), d.Subs...)
}

func (n *draft[H]) unlist(d *Decl) {
	n.top = slices.DeleteFunc(n.top, func(o *Decl) bool { return o == d })
}
