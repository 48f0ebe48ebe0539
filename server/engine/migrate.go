package engine

import (
	"valkey/frontend/session"
	"valkey/internal/slot"
	"valkey/server/engine/gate"
	"valkey/server/engine/waiting"
	"valkey/store"
	"valkey/store/rdb"
)

// Migration is a running MIGRATE. Its keys are locked until it ends, so that no client sees a key on both servers or
// writes to a key that is about to be deleted. The Migrator transfers the keys. The methods need the engine lock.
type Migration struct {
	Address  string // host:port
	DB       int64  // there
	Timeout  int64  // ms, of each step on the network
	Auth     [][]byte
	Copies   bool // the keys stay here, and may be read meanwhile
	Replaces bool
	Asking   bool // the target is a node of a cluster that may not own the slot yet

	Keys [][]byte

	// Inside says that a transaction or script runs the command. Migrator.Migrate then transfers the keys before it
	// returns, and the server stalls meanwhile, as Valkey does for every MIGRATE.
	Inside bool

	server *Parts
	client *session.Client
	block  *session.Block // the client's wait; nil if Inside
	from   int            // the database of Keys
	next   int            // the index in Keys at which Pack continues
	huge   *Parcel        // the parcel that Pack is in the middle of, or nil
	cut    *store.Cut     // fills huge; nil if huge is
	lost   bool           // Taken could not delete its keys
	err    error          // the result, if Inside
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

// Migrate makes the client wait until its keys have gone. m's keys must be the caller's own, not the call's arguments.
func (c *Call) Migrate(m *Migration) error {
	m.server, m.client, m.from = c.Server, c.Client, c.Client.DB
	c.NoEffect() // what was taken there is deleted and recorded by Taken
	if m.Inside = !c.MayBlock(); m.Inside {
		c.Server.Migrator.Migrate(m)
		if m.err == nil {
			c.Reply.OK()
		}
		return m.err
	}
	c.Block(BlockOptions{Kind: session.BlockMigrate})
	m.block = c.Client.Block
	for _, k := range m.Keys {
		c.Server.locks.Lock(k, m.Copies)
	}
	c.Server.Migrator.Migrate(m)
	return nil
}

// Rewind lets Pack begin anew.
func (m *Migration) Rewind() { m.next = 0 }

// Pack notes the next keys and their values. It returns more for as long as it is in the middle of a huge value: the
// caller releases the lock and calls it again. Otherwise no parcels mean that there are no more keys.
func (m *Migration) Pack() (parcels []Parcel, more bool) {
	s := m.server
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
		en := s.Store.DB(m.from).Find(name, s.Store.Hash(name))
		if !en.Exists() || en.ExpiredAt(s.NowMs()) {
			continue
		}
		p := Parcel{Key: name}
		if at := en.ExpireAt(); at >= 0 {
			p.TTL = max(at-s.NowMs(), 1)
		}
		if en.Huge() && !m.Inside {
			if len(parcels) > 0 {
				break
			}
			if m.cut = s.Store.CutValue(en, &p.Payload); m.cut != nil {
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
			m.server.Store.Unpin(p)
		}
	}
}

// Paused reports whether Taken has to wait, because the data must not change while writes are paused.
func (m *Migration) Paused() bool {
	pauses := m.server.Pauses
	return !m.Inside && !m.Copies && (pauses.Holds(waiting.Writes) || pauses.HoldsSlot(slot.Of(m.Keys[0])))
}

// Taken deletes keys that have reached the target. A server that has stopped taking writes meanwhile keeps them, and
// the migration fails.
func (m *Migration) Taken(keys [][]byte) {
	switch {
	case m.Copies || len(keys) == 0:
	case m.server.Gates.Any(gate.Replica | gate.StreamBlocked):
		m.lost = true
	default:
		m.server.Keyspace.Delete(m.from, keys)
	}
}

// End unlocks the keys, and answers the client if it still waits.
func (m *Migration) End(err error) {
	if err == nil && m.lost {
		err = ErrRoleChanged
	}
	if m.Inside {
		m.err = err
		return
	}
	for _, k := range m.Keys {
		m.server.locks.Unlock(k)
	}
	if m.client.Block == m.block {
		m.block.Mark = m.server.History.Offset() // the reply shows that keys were deleted
		m.server.Waiting.Complete(m.client, err)
	}
}
