package routing

import (
	"valkey/internal/slot"
	"valkey/server/cluster/slotjob"
	"valkey/server/cluster/slotmap"
	"valkey/server/engine"
)

// Recovery stands in for the shard and the mover in the temporary server that turns an AOF into a dump. It follows
// what the AOF says of slots, since a node also holds keys that it does not serve.
type Recovery struct {
	slotmap.Rules
	// Stamped is set once the AOF has dated a search index, which only a cluster node does.
	Stamped bool
	jobs    slotjob.Jobs
}

// AttachRecovery adds a Recovery to an engine outside cluster mode, whose store must keep its keys by slots.
func AttachRecovery(e *engine.Engine) {
	r := new(Recovery)
	engine.Register[*Recovery](e, r)
	engine.Register[MapHolder](e, r)
	engine.Register[ImportTracker](e, r)
}

// RecoveryOf returns a server's Recovery, or nil if it is an ordinary server.
func RecoveryOf(server *engine.Parts) *Recovery { return engine.Feature[*Recovery](server) }

// SharesIndexes reports whether a flush must keep the search indexes and dictionaries, because they belong to a whole
// cluster. A recovery has to decide as the node did that wrote the AOF.
func SharesIndexes(server *engine.Parts) bool {
	if r := RecoveryOf(server); r != nil {
		return r.Stamped || r.Map() != nil
	}
	return server.Clustered()
}

// Track implements ImportTracker.
func (r *Recovery) Track(args [][]byte) error {
	_, err := r.jobs.Track(slotjob.Now{}, args)
	return err
}

// Finish implements ImportTracker.
func (r *Recovery) Finish(args [][]byte, replayed bool) error {
	_, err := r.jobs.Finish(slotjob.Now{}, args, replayed)
	return err
}

// Loaded implements ImportTracker.
func (r *Recovery) Loaded(imports []slotjob.Stored, _ string, _ bool) {
	r.jobs.Loaded(slotjob.Now{}, imports)
}

// Arriving returns the slots of unfinished imports, whose keys are copies of some of the source's.
func (r *Recovery) Arriving() *slot.Set {
	arriving, m := new(slot.Set), r.Map()
	for _, j := range r.jobs.Imports() {
		for n := range j.Slots.All() {
			if m == nil || !m.Owned.Has(n) && !m.Prepared.Has(n) {
				arriving.Add(n)
			}
		}
	}
	return arriving
}

// ReleaseHidden returns all slots whose keys the node hid from clients, for the caller to delete. Prepared slots leave
// the map, or a shard that starts from the dump could come to own them without their keys.
func (r *Recovery) ReleaseHidden() *slot.Set {
	hidden, m := r.Arriving(), r.Map()
	if m == nil {
		return hidden
	}
	hidden.Join(m.Prepared)
	hidden.Join(m.Superseded)
	released := slotmap.Record{Shard: m.Shard}
	for _, run := range m.Runs {
		if run.State == slotmap.Prepared {
			run.Entry = slotmap.Entry{Version: run.Version - 1}
			released.Runs = append(released.Runs, run)
		}
	}
	r.Replay(released)
	return hidden
}
