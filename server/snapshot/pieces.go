package snapshot

import (
	"valkey/internal/wake"
	"valkey/store"
	"valkey/store/rdb"
)

// pieces are the values that come in pieces and have not ended. The cut finishes them one after the other; until its
// turn comes a value gathers what writes emit of it.
type pieces struct {
	open  []*piece
	loose int // bytes that lie in their drafts since the last gather, and count as nobody's yet
}

// piece is one of them: its store.Sink.
type piece struct {
	job   *Job
	line  *line
	form  store.Form
	draft *rdb.Draft
}

// open begins a value that comes in pieces: from the walk, or from a write that is about to change it.
func (j *Job) open(db int, e store.Entry) store.Sink {
	p := &piece{job: j, line: j.queue.begin(), draft: j.queue.empty()}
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
	before := p.draft.Len()
	p.draft.Element(p.form, e)
	after := p.draft.Len()
	if !j.walking {
		j.result.OldBytes += int64(after - before)
		j.pieces.loose += after - before
	}
	switch {
	case int64(after) >= j.o.limits.draft:
		p.hand(0, false)
	case int64(j.pieces.loose) >= looseDrafts*j.o.limits.draft:
		j.gather()
	default:
		return
	}
	j.press()
}

// End emits the last of the value.
func (p *piece) End() {
	p.draft.Close(p.form)
	p.hand(1, true)
	p.job.pieces.open = p.job.pieces.open[1:]
}

func (p *piece) hand(keys int, last bool) {
	full := p.draft.Len() >= DraftBytes
	p.job.queue.push(p.draft, keys, p.line, last)
	p.draft = nil
	if !last {
		p.draft = p.job.queue.empty()
		if full {
			p.draft.Grow(DraftBytes + DraftBytes/8) // the last element passes the limit
		}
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
