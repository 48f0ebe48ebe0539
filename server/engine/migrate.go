package engine

import (
	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/store"
	"valkey/store/rdb"
)

// Migration is a MIGRATE under way. Until it ends, commands that touch its keys wait, so that no client sees a key
// twice or writes to one that is about to be deleted; everything else runs. The shell carries the keys; the methods
// need the engine lock.
type Migration struct {
	Address  string // host:port
	DB       int64  // there
	Timeout  int64  // ms, of each step on the network
	Auth     [][]byte
	Copies   bool // the keys stay here, and may be read meanwhile
	Replaces bool
	Asking   bool // the target is a node of a cluster that may not own the slot yet

	Keys [][]byte

	// Inside says that a transaction runs the command, so that nothing else may run before it has ended: Host.Migrate
	// carries the keys before it returns, and the server stands still meanwhile, as Valkey's does for every MIGRATE.
	Inside bool

	e      *Engine
	client *session.Client
	block  *session.Block
	from   int // database
	next   int // in Keys
	huge   *Parcel
	cut    *store.Cut // that fills huge
	lost   bool
	err    error // of one inside a transaction
}

// Parcel is a key with its value as it leaves.
type Parcel struct {
	Key     []byte
	TTL     int64 // ms; 0 for none
	Payload rdb.Payload
}

// The most that Pack packs: it is done under the lock, and is in memory until it is sent.
const (
	parcelsMax     = 128
	parcelBytesMax = 1 << 20
	// packElements is how many elements of a huge value Pack notes.
	packElements = 512
)

// moving has the keys that a migration or a copy is reading, in whichever database. Commands that touch them wait.
type moving struct {
	keys    map[string]bool // true: only commands that write to the key wait
	waiting []*session.Client
	leaving int  // migrations that will delete their keys
	ended   bool // a key was released since waiting was looked at
}

func (m *moving) hold(key []byte, readable bool) {
	if m.keys == nil {
		m.keys = make(map[string]bool)
	}
	m.keys[string(key)] = readable
}

func (m *moving) release(key []byte) {
	delete(m.keys, string(key))
	m.ended = true
}

// Migrate makes the client wait until its keys have gone. m's keys must be the caller's own, not the call's arguments.
func (c *Call) Migrate(m *Migration) error {
	m.e, m.client, m.from = c.Engine, c.Client, c.Client.DB
	c.noEffect = true // what was taken there is deleted and recorded by Taken
	if m.Inside = !c.MayBlock(); m.Inside {
		c.Migrator.Migrate(m)
		if m.err == nil {
			c.Reply.OK()
		}
		return m.err
	}
	c.Block(BlockOptions{Kind: session.BlockMigrate})
	m.block = c.Client.Block
	if !m.Copies {
		c.moving.leaving++
	}
	for _, k := range m.Keys {
		c.moving.hold(k, m.Copies)
	}
	c.Migrator.Migrate(m)
	return nil
}

// Rewind lets Pack begin anew.
func (m *Migration) Rewind() { m.next = 0 }

// Pack notes the next keys and their values. It returns more for as long as it is in the middle of a huge value: the
// caller releases the lock and calls it again. Otherwise no parcels mean that there are no more keys.
func (m *Migration) Pack() (parcels []Parcel, more bool) {
	e := m.e
	if m.huge != nil {
		if m.cut.Step(packElements) {
			return nil, true
		}
		parcels = append(parcels, *m.huge)
		m.huge, m.cut = nil, nil
		return parcels, false
	}
	for bytes := 0; m.next < len(m.Keys) && len(parcels) < parcelsMax && bytes < parcelBytesMax; m.next++ {
		name := m.Keys[m.next]
		en := e.Store.DB(m.from).Find(name, e.Store.Hash(name))
		if !en.Exists() || e.Expired(en) {
			continue
		}
		p := Parcel{Key: name}
		if at := en.ExpireAt(); at >= 0 {
			p.TTL = max(at-e.NowMs(), 1)
		}
		if en.Huge() && !m.Inside {
			if len(parcels) > 0 {
				break
			}
			if m.cut = e.Store.CutValue(en, &p.Payload); m.cut != nil {
				p.Payload.Open(en)
				m.huge = &p
				m.next++
				return nil, true
			}
		}
		p.Payload.Note(en)
		bytes += len(name) + p.Payload.Len()
		parcels = append(parcels, p)
	}
	return parcels, false
}

// Unpack ends the use of parcels.
func (m *Migration) Unpack(parcels []Parcel) {
	for i := range parcels {
		for _, p := range parcels[i].Payload.Pins() {
			m.e.Store.Unpin(p)
		}
	}
}

// Paused reports whether Taken has to wait: the data must stand still while writes are paused, as for a failover.
func (m *Migration) Paused() bool {
	return !m.Inside && !m.Copies && (m.e.paused(PauseWrites) || m.e.keysHeld(m.Keys))
}

// Taken deletes keys that are there now. A server that copies a primary since does not: its data is the primary's.
func (m *Migration) Taken(keys [][]byte) {
	e := m.e
	if m.Copies || len(keys) == 0 {
		return
	}
	if e.Gated(GateReplica) || e.Barrier.Mute() {
		m.lost = true
		return
	}
	argv := [][]byte{wordDel}
	for _, k := range keys {
		if !e.Store.DB(m.from).Unlink(k, e.Store.Hash(k)) {
			continue
		}
		e.settle()
		e.Dirty++
		e.signal(m.from, k, nil)
		if e.Config.NotifyKeyspaceEvents&configs.NotifyGeneric != 0 {
			e.notify(configs.NotifyGeneric, "del", k, m.from)
		}
		argv = append(argv, k)
	}
	if len(argv) > 1 {
		e.effect(ToAll, m.from, argv)
	}
}

// End answers the client, if it still waits, and resumes the commands that waited for the keys.
func (m *Migration) End(err error) {
	e := m.e
	if err == nil && m.lost {
		err = ErrRoleChanged
	}
	if m.Inside {
		m.err = err
		return
	}
	for _, k := range m.Keys {
		e.moving.release(k)
	}
	if !m.Copies {
		e.moving.leaving--
	}
	if m.client.Block == m.block {
		if e.Barrier.on {
			e.Barrier.tell(m.client)
		}
		s := e.endWait(m.client, err, func(w *resp.Writer) { w.OK() })
		if err != nil {
			s.Failed++
		}
	}
}

// touchesMoving reports whether a call, or what its EXEC would run, touches a key that is on its way.
func (e *Engine) touchesMoving(c *Call) bool {
	cl := c.Client
	if cl.Obeyed {
		return false // the keys are the primary's now
	}
	if c.Cmd.Name == "exec" && cl.Multi != nil {
		for _, q := range cl.Multi.Queue {
			if cmd, ok := e.Cmds.Lookup(q.Argv); ok && e.callMoves(&cmd.Decl, q.Argv) {
				return true
			}
		}
		return false
	}
	return cl.Multi == nil && e.callMoves(c.Cmd, c.Argv)
}

func (e *Engine) callMoves(cmd *command.Decl, argv [][]byte) bool {
	switch {
	case cmd.Name == "swapdb":
		return true // would exchange the database under them
	case !cmd.HasKeys():
		return false
	case e.moving.leaving == 0:
	case cmd.Group == command.GroupScripting && !cmd.Flags.Has(command.Readonly):
		return true // may write to a key that it does not declare
	case cmd.Name == "migrate" && len(e.moving.waiting) > 0:
		return true // or overlapping migrations would starve scripts
	}
	var space [4]command.KeyRef
	keys, err := cmd.AppendKeys(argv, space[:0])
	if err != nil {
		return false // a syntax error, which the handler tells
	}
	for _, k := range keys {
		readable, on := e.moving.keys[string(argv[k.Index])]
		if on && !(readable && k.Flags&command.RO != 0 && !cmd.Flags.Has(command.NotesReaders)) {
			return true
		}
	}
	return false
}

// awaitMoving keeps a command until a migration has ended; it then runs from the beginning.
func (e *Engine) awaitMoving(c *Call) {
	argv, n := session.CopyArgv(c.Argv)
	c.Client.ArgvBytes = n
	c.Client.Block = &session.Block{Kind: session.BlockMoving, Argv: argv, StartedNs: c.StartNs}
	e.moving.waiting = append(e.moving.waiting, c.Client)
}

// resumeMoving runs what waited for migrations; what another one concerns waits on.
func (e *Engine) resumeMoving() {
	m := &e.moving
	list := m.waiting
	m.waiting, m.ended = nil, false
	e.rerun(list, session.BlockMoving)
}
