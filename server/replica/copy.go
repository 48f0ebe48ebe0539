package replica

import (
	"cmp"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"valkey/protocol/syncset"
	"valkey/server/persist"
	"valkey/server/repl"
	"valkey/server/repl/link"
	"valkey/server/replica/core"
	"valkey/server/snapshot"
	"valkey/store/envelope"
)

// copy receives the snapshot of a full sync, and replaces this server's data with it.
func (f *primaryLink) copy(l *link.Link) error {
	p, err := l.Copy()
	if err != nil {
		return err
	}
	if err = f.replaceData(p); err != nil {
		err = fmt.Errorf("full synchronization: %w", err)
	}
	if lacking := persist.Lacking(err); lacking != "" {
		f.r.Storage.Hold(func() { f.r.unloadable = lacking })
		err = unloadableError{err}
	}
	return l.Copied(err)
}

// unloadableError ends a link whose snapshot this server cannot load until an operator acts.
type unloadableError struct{ error }

func (f *primaryLink) replaceData(p *link.Payload) error {
	r := f.r
	sameData := false
	if err := f.locked(func() error {
		f.copyBytes, sameData = p.Size, f.answer.ID == r.history.ID()
		return nil
	}); err != nil {
		return err
	}
	// Decompress here: the snapshot may become the RDB file, which earlier releases must be able to read.
	plain := envelope.NewReader(&counted{from: p, counts: [2]*atomic.Int64{&f.copied, &r.input}})
	received, head, err := f.examine(plain)
	if err != nil {
		return err
	}
	var discards int64
	r.Storage.Hold(func() { discards = f.discards })
	size, finish := p.Size, p.Finish
	if plain.Codec() != envelope.None {
		size, finish = 0, plain.Finish
	}
	return r.Storage.Replace(&persist.Copy{
		From: received, Size: size, Head: head, SameData: sameData,
		Place: repl.Span{ID: f.answer.ID, End: f.answer.Offset}, Discards: discards,
		Quit: f.ctx.Done(), Loading: p.Loading, Finish: finish,
		Wanted: func() bool { return r.primary == f }, Clear: f.clear, Adopt: f.adopt,
		Lineage: func() error {
			_, err := r.Strict.Examine(head.SyncSet, head.SyncAncestry, f.answer.Offset)
			return err
		},
	})
}

// strayStays is how long a replica stays connected to another shard's primary, so that the sentinels find it there and
// send it to its own.
const strayStays = 2 * syncset.Lease

// examine checks the snapshot's header, so that a snapshot that must not replace the data is refused before it is
// received. The returned reader yields the whole snapshot, including the header.
func (f *primaryLink) examine(copied io.Reader) (io.Reader, snapshot.Head, error) {
	copied, head, broken := snapshot.Look(copied)
	var stay time.Duration
	err := f.locked(func() (err error) {
		if err := f.r.Storage.CheckSameShard(head); err != nil {
			stay = strayStays
			return err
		}
		stay, err = f.r.Strict.Examine(head.SyncSet, head.SyncAncestry, f.answer.Offset)
		if err != nil {
			return cmp.Or(broken, err)
		}
		set, _ := syncset.ParseSet(head.SyncSet) // A missing or malformed in-sync set has no members.
		err = f.step(core.Opened{
			Lost: head.Lost, SecondID: head.SecondID, SecondOffset: head.SecondOffset, Broken: broken != nil,
			Empty: head.Empty, Unplaced: head.Unplaced, HasSet: len(set.Members) > 0,
		})
		f.accepted = err == nil
		if f.accepted && f.discards > 0 {
			f.r.noteDiscarded(f.discards)
		}
		return err
	})
	if stay > 0 {
		select {
		case <-f.ctx.Done():
		case <-time.After(stay):
		}
	}
	return copied, head, err
}

// noteDiscarded counts and logs the last n bytes of this server's history, which the primary never had and the full
// sync discards. The caller holds the engine lock.
func (r *Replica) noteDiscarded(n int64) {
	h := r.history
	r.discarded += n
	r.Log.Warn().Str("history", h.ID()).Int64("bytes", n).Int64("from", h.Offset()-n).Int64("to", h.Offset()).
		Msg("The last bytes of this server's history are not part of the primary's: the writes in them are discarded with " +
			"this copy")
}

// clear is called when the data is dropped for a full sync. It disconnects this server's replicas and drops the
// backlog, so that they take a full sync too.
func (f *primaryLink) clear() {
	_ = f.step(core.Cleared{}) // This event cannot end the connection.
	f.r.DropReplicas()
	f.r.history.Stop()
	f.r.history.RestoreRecord("", "")
}

// adopt takes over the primary's replication id and offset, once the snapshot is loaded. db is the stream's selected
// database according to the snapshot's header.
func (f *primaryLink) adopt(db int) {
	_ = f.step(core.Copied{}) // This event cannot end the connection.
	f.idle = 0
	f.r.unloadable = ""
	r, a := f.r, f.answer
	r.lastSyncMs = (r.now() - f.core.CopyAt()).Milliseconds()
	if a.DB != link.NoDB && a.DB < r.Engine.Store.Databases() {
		db = a.DB
	}
	if f.core.Legacy() {
		r.history.Renew()
		r.history.Activate()
		return
	}
	r.history.Adopt(a.ID, a.Offset, db)
}

// counted is a reader that adds the number of bytes read to two counters.
type counted struct {
	from   io.Reader
	counts [2]*atomic.Int64
}

func (c *counted) Read(b []byte) (int, error) {
	n, err := c.from.Read(b)
	for _, count := range c.counts {
		count.Add(int64(n))
	}
	return n, err
}
