package engine

import (
	"bytes"
	"errors"
	"io"

	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/internal/invariant"
)

// What follows holds handlers to their contract in builds with invariants; else it is nothing.

// touchedKey is a key that a call has reached.
type touchedKey struct {
	name    []byte
	changed bool
	dynamic bool // it may go beyond the declaration
}

// touches notes a key that the call looks up.
func (c *Call) touches(k KeyName) {
	if invariant.Enabled {
		c.checkDoors(c.Cmd.FullName)
		c.touched = append(c.touched, touchedKey{name: k.Name})
	}
}

// keepTouched copies the names of keys that lie in arguments which are about to go.
func (c *Call) keepTouched() {
	for i := range c.touched {
		c.touched[i].name = bytes.Clone(c.touched[i].name)
	}
}

// declareDynamic notes a key that the declaration cannot name.
func (c *Call) declareDynamic(name []byte) {
	if invariant.Enabled {
		invariant.Check(c.Cmd.Flags.Has(command.DynamicKeys), "engine: %s reaches a dynamic key and declares none",
			c.Cmd.FullName)
		c.touched = append(c.touched, touchedKey{name: name, dynamic: true})
	}
}

// settle says that what was written to the store until now has had its end.
func (e *Engine) settle() {
	if invariant.Enabled {
		e.settled = e.Store.Writes()
	}
}

// checkBegin: between commands the shell may have loaded data.
func (e *Engine) checkBegin() {
	if e.depth == 1 {
		e.settle()
		e.openWrites = 0
	}
}

// note says that the door has changed the store.
func (w *Write) note() {
	if !invariant.Enabled {
		return
	}
	if !w.wrote {
		w.wrote = true
		w.c.openWrites++
	}
	w.c.settle()
	w.c.touched = append(w.c.touched, touchedKey{name: w.key.Name, changed: true})
}

// checkEnd holds the end of a change to there having been one.
func (w *Write) checkEnd() {
	invariant.Check(w.wrote, "engine: %s ends a change of %q that it did not make", w.c.Cmd.FullName, w.key.Name)
	w.wrote = false
	w.c.openWrites--
}

// checkDoors holds whoever writes to the store to doing so through a door.
func (e *Engine) checkDoors(name string) {
	invariant.Check(e.making || e.Store.Writes() == e.settled, "engine: %s has written to the store past the doors", name)
}

// DataReplaced says that the data set was loaded anew beneath the call, by the shell.
func (c *Call) DataReplaced() { c.settle() }

// checkCall holds a handler that has returned to its contract: every change has had its end, a read-only command
// changes nothing, every key is a declared one and is changed only if it was declared so, and there is one reply.
func (e *Engine) checkCall(c *Call, mark int) {
	name, d := c.Cmd.FullName, c.Cmd
	e.checkDoors(name)
	invariant.Check(e.openWrites == 0, "engine: %s has not ended %d changes", name, e.openWrites)
	if d.Flags.Has(command.Readonly) && !d.Flags.Has(command.MayReplicate) {
		invariant.Check(!c.changed, "engine: %s is declared read-only and changed data", name)
	}
	c.checkKeys()
	silent := d.Flags.Has(command.NoMandatoryReply) || c.Client.Block != nil || c.blockedAgain || c.Client.CloseASAP
	unread := c.Client.Obeyed // nobody reads its replies, and EXEC keeps none
	cutShort := c.script != nil && c.script.overflows()
	if silent || unread || cutShort || c.Pushes() {
		return
	}
	n, whole := countReplies(c.Reply.Joined(mark))
	invariant.Check(n == 1 && whole, "engine: %s wrote %d replies, whole: %v", name, n, whole)
}

func (c *Call) checkKeys() {
	if len(c.touched) == 0 {
		return
	}
	keys, err := c.Cmd.AppendKeys(c.Argv, nil)
	invariant.Check(err == nil || c.Cmd.Flags.Has(command.DynamicKeys),
		"engine: %s touched keys, but its declaration finds none: %v", c.Cmd.FullName, err)
	for _, t := range c.touched {
		declared, writable := false, false
		for _, ref := range keys {
			if bytes.Equal(c.Argv[ref.Index], t.name) {
				declared = true
				writable = writable || ref.Flags&(command.RW|command.OW|command.RM) != 0 ||
					c.Cmd.Flags.Has(command.NotesReaders)
			}
		}
		for _, o := range c.touched {
			if o.dynamic && bytes.Equal(o.name, t.name) {
				declared, writable = true, true
			}
		}
		invariant.Check(declared, "engine: %s touched the key %q, which it does not declare", c.Cmd.FullName, t.name)
		invariant.Check(writable || !t.changed, "engine: %s changed the key %q, which it declares as read-only",
			c.Cmd.FullName, t.name)
	}
}

// countReplies counts the replies in a buffer, and reports whether there is nothing else in it.
func countReplies(b []byte) (n int, whole bool) {
	r := resp.NewReader(bytes.NewReader(b))
	for {
		v, err := r.Read()
		switch {
		case errors.Is(err, io.EOF):
			return n, true
		case err != nil:
			return n, false
		case v.Kind != resp.KindAttribute:
			n++
		}
	}
}
