package routing

import (
	"bytes"
	"errors"

	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/integer"
	"valkey/internal/slot"
	"valkey/server/cluster/topology"
	"valkey/server/engine"
	"valkey/server/engine/state"
	"valkey/store"
)

// NoSlot is the slot of a command without keys.
const NoSlot = -1

// route redirects or refuses a client's command unless this node serves its keys. It runs again each time the command
// is retried, so a write that has waited never runs on a former owner.
func (r *Router) route(c *engine.Call) engine.Verdict {
	n, err := r.locate(c)
	if r.strict != nil {
		return r.routeStrict(c, n, err)
	}
	if n != NoSlot {
		err = r.routeTo(n, c)
	}
	return engine.Redirect(err)
}

// servesAtOnce is the variant of route for reads under the shared engine lock, so it must change neither router nor
// client. It returns true only if the keys are in a single slot that is served here and is not migrating, and slot
// statistics are off.
func (r *Router) servesAtOnce(c *engine.Call, keys []engine.KeyName) bool {
	v, cl := r.view, c.Client
	if len(keys) == 0 || !v.OK || c.Config.ClusterSlotStatsEnabled || cl.Route != (session.Route{}) {
		return false
	}
	n := store.SlotOf(keys[0].Hash)
	for _, k := range keys[1:] {
		if store.SlotOf(k.Hash) != n {
			return false
		}
	}
	if r.server.States.Any(state.Unsharded) {
		return cl.DB == 0 && !r.lacksData()
	}
	owner := v.Owner(n)
	readsCopy := cl.ReadOnly || !r.server.RoutesBySlot(cl)
	return (owner == v.Myself || readsCopy && owner == v.Myself.Shard()) && v.Migrating[n] == nil && !r.unsettled(n)
}

// locate is like SlotOf, and also records the slot in the client's Route, so that the command's cost is charged to it.
func (r *Router) locate(c *engine.Call) (n int, err error) {
	n, err = r.SlotOf(c)
	c.Client.Route.Slot, c.Client.Route.Keyed = n, n != NoSlot
	return n, err
}

// routeNested refuses a command from a script or a module if its keys are not served here, or if the script has already
// used another slot. The caller cannot be redirected, as it may have written already.
func (r *Router) routeNested(c *engine.Call) engine.Verdict {
	if c.Client.Replays {
		return engine.Proceed()
	}
	n, err := r.SlotOf(c)
	if r.server.States.Any(state.Unsharded | state.SoleShard) {
		r.misfits.strays.noteNested(c, n, err)
	}
	if r.server.States.Any(state.Unsharded) {
		if err != nil || leavesScriptSlot(c, n) {
			r.misfits.count(misfitScriptSlots, c.Cmd.FullName)
		}
		return engine.Proceed()
	}
	if n != NoSlot {
		err = r.routeTo(n, c)
	} else if err == nil && r.strict != nil {
		err = r.routeKeyless(c)
	}
	switch {
	case err == nil:
	case errors.Is(err, errFlushPrepared):
		return engine.Refuse(err)
	case errors.Is(err, errClusterDown):
		return engine.Refuse(errScriptDown(c.Cmd.FullName)).As(engine.RefusedDown)
	case errors.Is(err, errClusterReadOnly):
		return engine.Refuse(errScriptDownWrite(c.Cmd.FullName)).As(engine.RefusedDownWrite)
	default:
		return engine.Refuse(errScriptNonLocal).As(engine.RefusedSlot)
	}
	if leavesScriptSlot(c, n) {
		return engine.Refuse(errScriptCrossSlot)
	}
	return engine.Proceed()
}

// leavesScriptSlot reports whether a nested command on slot n is in a script that has used another slot. Otherwise it
// makes n the script's slot.
func leavesScriptSlot(c *engine.Call, n int) bool {
	switch caller := &c.Caller().Route; {
	case c.Script() == nil, c.Script().CrossSlot:
		caller.Keyed = false // The script's cost belongs to no single slot.
	case n == NoSlot:
	case caller.Keyed && caller.Slot != n:
		return true
	default:
		caller.Slot, caller.Keyed = n, true
	}
	return false
}

// routeTo is route for a command whose keys are all in slot n.
func (r *Router) routeTo(n int, c *engine.Call) error {
	v, cl := r.view, c.Caller()
	switch {
	case r.strict == nil:
	case r.servesAsFleet(c):
		return nil
	case r.unsettled(n) && !(r.strict.Overdue.Has(n) && r.strict.FencedFor(0)):
		// A fenced primary gets strict mode's own error for an overdue slot.
		return r.strict.whyUnsettled(n)
	}
	owner := v.Owner(n)
	if owner == v.Myself && v.OK && len(v.Migrating)+len(v.Importing) == 0 {
		return nil
	}
	if owner == nil {
		return r.whyUnserved()
	}
	flags := c.Flags()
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
	asking := importing && (cl.Route.Asking || c.Cmd.Flags.Has(command.Asking))
	readsCopy := (cl.ReadOnly || flags.Has(command.Pubsub)) && !flags.Has(command.Write)
	switch {
	case open && !v.Myself.Replica && c.Cmd.Is("migrate"):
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

// openSlot returns the node that slot n is migrating to, or whether n is being imported here. A replica takes its
// primary's migrations into account only for READONLY clients.
func (r *Router) openSlot(n int, cl *session.Client) (target *topology.Node, importing bool) {
	v := r.view
	if v.Myself.Replica && !cl.ReadOnly {
		return nil, false
	}
	if to := v.Migrating[n]; to != nil && v.Owner(n) == v.Myself.Shard() {
		return to, false
	}
	return nil, v.Importing[n] != nil
}

func (r *Router) refuseWhileDown(flags command.Flag) error {
	cfg := r.server.Config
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

func (r *Router) redirection(word string, n int, to *topology.Node, cl *session.Client) error {
	if cl.HasShardPorts() {
		return r.frontOf(cl).redirection(word, n, to)
	}
	a := AddressesFor(r.server.Config, cl)
	return errRedirection(word, n, a.Endpoint(to), a.Port(to))
}

// SlotOf returns the slot of c's keys or, for EXEC, of the queued commands' keys. It returns NoSlot if there are no
// keys, and NoSlot with a CROSSSLOT error if they span slots.
func (r *Router) SlotOf(c *engine.Call) (n int, err error) {
	if hash, ok := c.OnlyKeyHash(); ok {
		return store.SlotOf(hash), nil
	}
	n = NoSlot
	for cmd, argv := range c.Commands {
		for _, ref := range r.keys(cmd, argv) {
			of := slot.Of(argv[ref.Index])
			if n != NoSlot && of != n {
				return NoSlot, errCrossSlot
			}
			n = of
		}
	}
	return n, nil
}

// keys returns the arguments that a command is routed by: its keys, its shard channels, or the cursor of CLUSTERSCAN.
// They are valid until the next call.
func (r *Router) keys(cmd *command.Decl, argv [][]byte) []command.KeyRef {
	r.refs = r.refs[:0]
	if len(cmd.Keys) == 0 || cmd.Keys[0].Flags&command.NotKey == 0 {
		r.refs, _ = cmd.AppendKeys(argv, r.refs) // A malformed command is refused later, when it runs.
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

// census summarizes which of a command's keys exist here, in a slot that is being migrated.
type census struct {
	// present and missing are set if at least one key exists, and if at least one does not.
	present, missing bool
	// several is set if the command names more than one distinct key.
	several bool
	// changesDB is set if a key would go to another database, whose keys may have been migrated already.
	changesDB bool
}

// count looks up c's keys without side effects. For a command that MULTI is only queuing, the lookups are left to EXEC.
func (r *Router) count(c *engine.Call, flags command.Flag) (found census) {
	db := c.Client.DB
	queued := c.Client.Multi != nil && !c.Cmd.Is("exec")
	var first []byte
	for cmd, argv := range c.Commands {
		if cmd.Is("select") {
			if n, ok := integer.Parse(argv[1]); ok && n >= 0 && n < int64(c.Store.Databases()) {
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
			en := c.Store.DB(db).Find(key, c.Store.Hash(key))
			there := en.Exists() && !en.ExpiredAt(c.Wall().Ms())
			found.present, found.missing = found.present || there, found.missing || !there
		}
	}
	return found
}

// leavesDB reports whether a command is a MOVE, or a COPY to another database than db.
func leavesDB(cmd *command.Decl, argv [][]byte, db int) bool {
	if !cmd.Is("copy") {
		return cmd.Is("move")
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
