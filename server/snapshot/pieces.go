package snapshot

import (
	"slices"

	"valkey/internal/wake"
	"valkey/store"
	"valkey/store/rdb"
)

// pieces are the values that come in pieces and have not ended. The walk finishes them one after the other; until
// its turn comes a value gathers what writes emit of it.
type pieces struct {
	open  []*piece
	loose int // bytes that lie in their drafts since the last gather, and count as nobody's yet
	// last has had the latest elements, run bytes of them. Only it may have a whole draft, which the others could keep
	// nearly empty for a long time.
	last *piece
	run  int
}

// piece is one of them: its store.Sink.
type piece struct {
	job   *Job
	line  *line
	form  store.Form
	draft *rdb.Draft
	whole bool // the draft is from queue.empty
}

// open begins a value that comes in pieces: from the walk, or from a write that is about to change it.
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

// Element takes an element.
func (p *piece) Element(e *store.Element) {
	j := p.job
	if j.failed.Load() != nil {
		return // the cut is given up at the next step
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

// takeTurn makes the piece the one that gets elements now.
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

// runs reports whether the piece is being written out.
func (p *piece) runs() bool { return p.job.pieces.last == p && p.job.pieces.run >= runBytes }

// End emits the last of the value.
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

// gather emits what many values have a little of, so that it counts, and can be spilled.
func (j *Job) gather() {
	j.pieces.loose = 0
	for _, p := range j.pieces.open {
		if p.draft.Len() > 0 {
			p.hand(0, false)
		}
	}
}
