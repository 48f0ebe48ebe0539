package engine

import (
	"bytes"
	"errors"
	"io"

	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/internal/invariant"
)

// This file asserts that handlers keep their contract (see checkContract) in builds with the tag invariants. In other
// builds it does nothing.

// touchedKey is a key that a call has accessed.
type touchedKey struct {
	name    []byte
	changed bool
	// dynamic is true if the command's declaration need not name the key.
	dynamic bool
}

// touches records that the call looks up k, for checkKeys.
func (c *Call) touches(k KeyName) {
	if invariant.Enabled && c.reader == nil {
		c.checkWrites()
		c.touched = append(c.touched, touchedKey{name: k.Name})
	}
}

// keepTouched copies the names of keys out of arguments that are about to be freed.
func (c *Call) keepTouched() {
	for i := range c.touched {
		c.touched[i].name = bytes.Clone(c.touched[i].name)
	}
}

// declareDynamic records a key whose name comes from data, so that checkKeys accepts it although it is undeclared.
func (c *Call) declareDynamic(name []byte) {
	if invariant.Enabled {
		invariant.Check(c.Cmd.Flags.Has(command.DynamicKeys), "engine: %s reaches a dynamic key and declares none",
			c.Cmd.FullName)
		c.touched = append(c.touched, touchedKey{name: name, dynamic: true})
	}
}

// acceptWrites tells the audit that all writes to the store so far are legitimate.
func (c *Call) acceptWrites() {
	if invariant.Enabled {
		c.Server.audit.Accept()
	}
}

// DataReplaced declares that the server has reloaded the data set during the call, so that the check for writes made
// without a [Write] does not fail.
func (c *Call) DataReplaced() { c.acceptWrites() }

// beginContract resets the checks on command handlers when an outermost call begins. Data that the server has loaded
// since the previous command does not count as a stray write.
func (e *Engine) beginContract() {
	if e.depth == 1 {
		e.audit.Accept()
		e.openWrites = 0
	}
}

// note records that the Write has changed the store.
func (w *Write) note() {
	if !invariant.Enabled {
		return
	}
	// PFCOUNT's cache and DEBUG write without asking whether the data may change now (see package change).
	if cmd := w.c.Cmd; cmd.Library || cmd.Flags.Has(command.Write) {
		w.c.Server.Changes.Passed()
	}
	if !w.wrote {
		w.wrote = true
		w.c.engine.openWrites++
	}
	w.c.acceptWrites()
	w.c.touched = append(w.c.touched, touchedKey{name: w.key.Name, changed: true})
}

// checkEnd asserts that the Write being ended has in fact changed the store.
func (w *Write) checkEnd() {
	invariant.Check(w.wrote, "engine: %s ends a change of %q that it did not make", w.c.Cmd.FullName, w.key.Name)
	w.wrote = false
	w.c.engine.openWrites--
}

// checkWrites asserts that the store was changed only through a Write.
func (c *Call) checkWrites() {
	invariant.Check(c.engine.making || c.Server.audit.Clean(), "engine: %s has written to the store without a Write",
		c.Cmd.FullName)
}

// checkContract runs after a command's handler. It asserts that every [Write] has been ended, that a read-only command
// has changed nothing, that every key was declared with the access that was used, and that there is one reply.
func (c *Call) checkContract(mark int) {
	name := c.Cmd.FullName
	d := c.Cmd
	open := c.engine.openWrites
	c.checkWrites()
	invariant.Check(open == 0, "engine: %s has not ended %d changes", name, open)
	if d.Library {
		return
	}
	if d.Flags.Has(command.Readonly) && !d.Flags.Has(command.MayReplicate) {
		invariant.Check(!c.changed, "engine: %s is declared read-only and changed data", name)
	}
	c.checkKeys()
	silent := d.Flags.Has(command.NoMandatoryReply) || c.Client.Block != nil || c.blockedAgain || c.Client.CloseASAP
	unread := c.Client.Replays // Replies to the replication stream or the AOF are never read, and EXEC keeps none.
	cutShort := c.nested != nil && c.nested.overflows()
	if c.inExec && d.Group == command.GroupPubsub && (silent || c.Pushes()) {
		c.engine.calls[0].hasConfirmations = true
	}
	if silent || unread || cutShort || c.Pushes() || c.hasConfirmations {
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
