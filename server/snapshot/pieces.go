package snapshot

import (
	"slices"

	"valkey/internal/wake"
	"valkey/store"
	"valkey/store/rdb"
)

// pieces tracks the open values: large collections that are being saved a few elements at a time. The snapshot's walk
// over the keys finishes them one after the other. Until the walk gets to it, an open value collects the old elements
// that writes are about to change.
type pieces struct {
	open []*piece
	// loose is how many bytes of old elements are buffered for the values being saved in pieces, where the memory limits
	// do not count them yet.
	loose int
	// last is the value that received the latest elements, and run is how many bytes it received in a row. Only last may
	// have a full-size output buffer (draft), because the other values could leave theirs nearly empty for a long time.
	last *piece
	run  int
}

// piece is a large collection that is being saved a few elements at a time (see [pieces]). It implements store.Sink.
type piece struct {
	job   *Job
	line  *line
	form  store.Form
	draft *rdb.Draft
	// whole is true if draft is a full-size buffer, obtained from the method queue.empty.
	whole bool
}

// open begins saving a large value in pieces. It is called by the snapshot's walk over the keys, or by a write that is
// about to change the value.
func (j *Job) open(db int, e store.Entry) store.Sink {
	p := &piece{job: j, line: j.queue.begin(), draft: j.queue.fresh()}
	j.pieces.open = append(j.pieces.open, p)
	j.selectDB(p.draft, db)
	p.form = p.draft.Open(e, j.o.Aging)
	if !j.walking {
		j.result.OldKeys++
	}
	return p
}

// Element adds one element of the value to the snapshot.
func (p *piece) Element(e *store.Element) {
	j := p.job
	if j.failed.Load() != nil {
		return // The snapshot has failed, and the next Step aborts it.
	}
	p.takeTurn()
	before := p.draft.Len()
	p.draft.Element(p.form, e)
	after := p.draft.Len()
	j.pieces.run += after - before
	if !j.walking {
		j.result.OldBytes += int64(after - before)
		j.pieces.loose += after - before
	}
	switch {
	case int64(after) >= j.o.limits.draft || !p.whole && p.runs():
		j.pieces.loose = max(j.pieces.loose-after, 0)
		p.hand(0, false)
		j.press(after)
	case int64(j.pieces.loose) >= j.o.limits.draft*max(looseDrafts, int64(len(j.pieces.open))/looseValues):
		added := j.pieces.loose
		j.gather()
		j.press(added)
	}
}

// takeTurn makes p the value that is receiving elements. If the previous such value has a full-size output buffer, that
// is queued for encoding.
func (p *piece) takeTurn() {
	all := &p.job.pieces
	if all.last == p {
		return
	}
	other := all.last
	all.last, all.run = p, 0
	if other != nil && other.whole {
		added := other.draft.Cap()
		other.hand(0, false)
		p.job.press(added)
	}
}

// runs reports whether p has received runBytes of elements in a row, which shows that the snapshot's walk is now
// writing it out.
func (p *piece) runs() bool { return p.job.pieces.last == p && p.job.pieces.run >= runBytes }

// End finishes the value, and queues its last output buffer for encoding.
func (p *piece) End() {
	j := p.job
	p.draft.Close(p.form)
	added := p.draft.Len()
	p.hand(1, true)
	at := slices.Index(j.pieces.open, p)
	j.pieces.open = slices.Delete(j.pieces.open, at, at+1)
	j.press(added)
}

func (p *piece) hand(keys int, last bool) {
	p.job.queue.push(p.draft, keys, p.line, last)
	p.whole = !last && p.runs()
	switch {
	case last:
		p.draft = nil
	case p.whole:
		p.draft = p.job.queue.empty()
	default:
		p.draft = p.job.queue.fresh()
	}
	wake.Up(p.job.wake)
}

// gather queues the partly filled output buffers (drafts) of all values that are being saved in pieces, so that they
// count toward the memory limits and can be spilled to disk.
func (j *Job) gather() {
	j.pieces.loose = 0
	for _, p := range j.pieces.open {
		if p.draft.Len() > 0 {
			p.hand(0, false)
		}
	}
}
