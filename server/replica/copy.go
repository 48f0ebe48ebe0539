package replica

import (
	"cmp"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"valkey/frontend/syncset"
	"valkey/server/persist"
	"valkey/server/repl"
	"valkey/server/repl/link"
	"valkey/server/replica/core"
	"valkey/server/snapshot"
	"valkey/store/envelope"
)

// copy receives the primary's data and puts it in the place of this server's.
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

// unloadableError ends a link whose copy this server cannot load until an operator acts.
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
	// The link's codec ends here: the copy may become the data file, which earlier releases have to read.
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

// examine looks at the beginning of a copy, so that one of the wrong history is refused before it is received. It
// gives the whole copy.
func (f *primaryLink) examine(copied io.Reader) (io.Reader, snapshot.Head, error) {
	copied, head, broken := snapshot.Look(copied)
	var stay time.Duration
	err := f.locked(func() (err error) {
		stay, err = f.r.Strict.Examine(head.SyncSet, head.SyncAncestry, f.answer.Offset)
		if err != nil {
			return cmp.Or(broken, err)
		}
		set, _ := syncset.ParseSet(head.SyncSet) // none or unreadable: no members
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

// noteDiscarded counts the last bytes of this server's history, which the primary never had. The engine lock is held.
func (r *Replica) noteDiscarded(n int64) {
	h := r.history
	r.discarded += n
	r.Log.Warn().Str("history", h.ID()).Int64("bytes", n).Int64("from", h.Offset()-n).Int64("to", h.Offset()).
		Msg("The last bytes of this server's history are not part of the primary's: the writes in them are discarded with " +
			"this copy")
}

// clear makes everybody who copies this server begin anew, as its data does.
func (f *primaryLink) clear() {
	_ = f.step(core.Cleared{}) // which asks for nothing
	f.r.DropReplicas()
	f.r.history.Stop()
	f.r.history.RestoreRecord("", "")
}

// adopt makes the primary's history this server's, once its data is. The head of the copy names the database that the
// stream has selected.
func (f *primaryLink) adopt(db int) {
	_ = f.step(core.Copied{}) // which asks for nothing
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

// counted is a reader with counters of what it has read.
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
