package engine

import (
	"bytes"
	"errors"

	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/integer"
	"valkey/internal/slot"
	"valkey/server/cluster/topology"
	"valkey/store"
)

// router decides whether a node of a cluster runs a command, or where the client has to go with it.
type router struct {
	e    *Engine
	view *topology.View   // nil outside cluster mode
	refs []command.KeyRef // of keys, kept for reuse
}

// noSlot is the slot of a command without keys.
const noSlot = -1

// route is the redirection or refusal of a client's command; nil if it runs here. The flags of EXEC include those of
// its queue.
func (r *router) route(c *Call, flags command.Flag) error {
	n, err := r.locate(c)
	if n == noSlot {
		return err
	}
	return r.routeTo(n, c, flags)
}

// locate is slotOf that also books the command's cost to the slot.
func (r *router) locate(c *Call) (n int, err error) {
	n, err = r.slotOf(c)
	c.Client.Route.Slot, c.Client.Route.Keyed = n, n != noSlot
	return n, err
}

// routeInScript refuses a command of a script whose keys are not served here, or lie in a second slot. A script cannot
// be redirected, as it may have written already.
func (r *router) routeInScript(s *Script, c *Call) error {
	n, err := r.slotOf(c)
	if n != noSlot {
		err = r.routeTo(n, c, c.flags)
	}
	switch {
	case err == nil:
	case errors.Is(err, errClusterDown):
		return errScriptDown(c.Cmd.FullName)
	case errors.Is(err, errClusterReadOnly):
		return errScriptDownWrite(c.Cmd.FullName)
	default:
		return errScriptNonLocal
	}
	caller := &s.Caller().Route
	switch {
	case s.CrossSlot:
		caller.Keyed = false // its cost belongs to no one slot
	case n == noSlot:
	case s.slot != noSlot && s.slot != n:
		return errScriptCrossSlot
	default:
		s.slot, caller.Slot, caller.Keyed = n, n, true
	}
	return nil
}

// routeWaiting is what ends a client's wait for keys in the present topology; nil if it waits on.
func (r *router) routeWaiting(cl *session.Client) error {
	v, n := r.view, cl.Route.Slot
	cmd, _ := r.e.Cmds.Lookup(cl.Block.Argv)
	reads := cl.ReadOnly && !cmd.Flags.Has(command.Write)
	switch owner := v.Owners[n]; {
	case !v.OK:
		return errClusterDown
	case owner == v.Myself, reads && owner == v.Myself.Shard(), !v.Myself.Replica && v.Importing[n] != nil:
		return nil
	case owner == nil:
		return errSlotUnserved
	default:
		return r.redirection("MOVED", n, owner, cl)
	}
}

// routeTo is route for a command whose keys are all in slot n.
func (r *router) routeTo(n int, c *Call, flags command.Flag) error {
	v, cl := r.view, c.asker()
	owner := v.Owners[n]
	if owner == v.Myself && v.OK && len(v.Migrating)+len(v.Importing) == 0 {
		return nil
	}
	if owner == nil {
		return errSlotUnserved
	}
	target, importing := r.openSlot(n, cl)
	open := target != nil || importing
	var keys census
	if open {
		keys = r.count(c, flags)
	}
	if keys.changesDB {
		return errTryAgain
	}
	if err := r.refuseWhileDown(flags); err != nil {
		return err
	}
	asking := importing && (cl.Route.Asking || c.flags.Has(command.Asking))
	readsCopy := (cl.ReadOnly || flags.Has(command.Pubsub)) && !flags.Has(command.Write)
	switch {
	case open && !v.Myself.Replica && isTop(c.Cmd, "migrate"):
		return nil
	case target != nil && keys.missing && keys.present, asking && keys.missing && keys.several:
		return errTryAgain
	case target != nil && keys.missing:
		return r.redirection("ASK", n, target, cl)
	case asking, owner == v.Myself, readsCopy && owner == v.Myself.Shard():
		return nil
	}
	return r.redirection("MOVED", n, owner, cl)
}

// openSlot returns the node that a slot is moving to, or whether it is moving here. A replica follows its primary in
// this only for clients that read from it.
func (r *router) openSlot(n int, cl *session.Client) (target *topology.Node, importing bool) {
	v := r.view
	if v.Myself.Replica && !cl.ReadOnly {
		return nil, false
	}
	if to := v.Migrating[n]; to != nil && v.Owners[n] == v.Myself.Shard() {
		return to, false
	}
	return nil, v.Importing[n] != nil
}

func (r *router) refuseWhileDown(flags command.Flag) error {
	cfg := r.e.Config
	switch {
	case r.view.OK:
		return nil
	case flags.Has(command.Pubsub) && !flags.Has(command.Write):
		if cfg.ClusterAllowPubsubshardWhenDown {
			return nil
		}
		return errClusterDown
	case !cfg.ClusterAllowReadsWhenDown:
		return errClusterDown
	case flags.Has(command.Write):
		return errClusterReadOnly
	}
	return nil
}

func (r *router) redirection(word string, n int, to *topology.Node, cl *session.Client) error {
	a := r.e.AddressesFor(cl)
	return errRedirection(word, n, a.Endpoint(to), a.Port(to))
}

// slotOf returns the slot of a call's keys, or of those that its EXEC would use. It is noSlot if there are none, and
// with an error.
func (r *router) slotOf(c *Call) (n int, err error) {
	if c.hashed {
		return store.SlotOf(c.hash), nil
	}
	n = noSlot
	var room [1]invocation
	for _, u := range r.commands(c, room[:0]) {
		for _, ref := range r.keys(u.cmd, u.argv) {
			of := slot.Of(u.argv[ref.Index])
			if n != noSlot && of != n {
				return noSlot, errCrossSlot
			}
			n = of
		}
	}
	return n, nil
}

// invocation is a command with its arguments.
type invocation struct {
	cmd  *command.Decl
	argv [][]byte
}

// commands appends a call's command to a list, or for EXEC those of the queue.
func (r *router) commands(c *Call, list []invocation) []invocation {
	if c.Client.Multi == nil || !isTop(c.Cmd, "exec") {
		return append(list, invocation{c.Cmd, c.Argv})
	}
	for _, q := range c.Client.Multi.Queue {
		if entry, ok := r.e.Cmds.Lookup(q.Argv); ok {
			list = append(list, invocation{&entry.Decl, q.Argv})
		}
	}
	return list
}

// keys returns the arguments that a command is routed by: its keys, its shard channels, or the cursor of CLUSTERSCAN.
// They are valid until the next call.
func (r *router) keys(cmd *command.Decl, argv [][]byte) []command.KeyRef {
	r.refs = r.refs[:0]
	if len(cmd.Keys) == 0 || cmd.Keys[0].Flags&command.NotKey == 0 {
		r.refs, _ = cmd.AppendKeys(argv, r.refs) // a call that is wrong is refused when it runs
		return r.refs
	}
	first, last := cmd.Keys[0].Index, cmd.Keys[0].Index
	if cmd.Keys[0].LastKey < 0 {
		last = len(argv) - 1
	}
	for i := first; i <= last; i++ {
		r.refs = append(r.refs, command.KeyRef{Index: i, Flags: command.NotKey})
	}
	return r.refs
}

// census is what a command finds of its keys in a slot that is being moved.
type census struct {
	present, missing bool // at least one key is
	several          bool // the keys have more than one name
	changesDB        bool // a key would go to another database, which the migration may be through with
}

// count looks a call's keys up without a trace. A command that is only being queued is counted by its EXEC.
func (r *router) count(c *Call, flags command.Flag) (found census) {
	e, db := r.e, c.Client.DB
	queued := c.Client.Multi != nil && !isTop(c.Cmd, "exec")
	var first []byte
	var room [1]invocation
	for _, u := range r.commands(c, room[:0]) {
		cmd, argv := u.cmd, u.argv
		if isTop(cmd, "select") {
			if n, ok := integer.Parse(argv[1]); ok && n >= 0 && n < int64(e.Store.Databases()) {
				db = int(n)
			}
		}
		found.changesDB = found.changesDB || leavesDB(cmd, argv, db)
		for _, ref := range r.keys(cmd, argv) {
			key := argv[ref.Index]
			if first == nil {
				first = key
			}
			found.several = found.several || !bytes.Equal(key, first)
			if queued || ref.Flags&command.NotKey != 0 && flags.Has(command.Pubsub) {
				continue
			}
			en := e.Store.DB(db).Find(key, e.Store.Hash(key))
			there := en.Exists() && !e.Expired(en)
			found.present, found.missing = found.present || there, found.missing || !there
		}
	}
	return found
}

// leavesDB reports whether a command is a MOVE, or a COPY to another database than db.
func leavesDB(cmd *command.Decl, argv [][]byte, db int) bool {
	if !isTop(cmd, "copy") {
		return isTop(cmd, "move")
	}
	for i := 3; i+1 < len(argv); i++ {
		if session.EqualFold(argv[i], "db") {
			i++
			if n, ok := integer.Parse(argv[i]); !ok || n != int64(db) {
				return true
			}
		}
	}
	return false
}
