package adapter

import (
	"slices"
	"time"

	"valkey/internal/bytequeue"
)

// request is one that the server has been sent in full.
type request struct {
	// start is its offset in the session's input.
	start uint64
	// timeout is that of a blocking command, or 0.
	timeout time.Duration
	// textBytes is the length of its copy in pending.texts. Only a request that may join the state has one.
	textBytes int32
	kind      kind
	// isRepeatable is set if it has passed during a hold.
	isRepeatable bool
}

// pending is the queue of the requests that await their replies.
type pending struct {
	all []request
	// answered is the number of leading elements of all that have left the queue.
	answered int
	texts    bytequeue.Queue
	// own counts the adapter's own requests, which are always at the front.
	own int
	// firstSince is when the server could begin the first request.
	firstSince time.Duration
}

func (p *pending) count() int      { return len(p.all) - p.answered }
func (p *pending) isEmpty() bool   { return p.count() == 0 }
func (p *pending) first() *request { return &p.all[p.answered] }

func (p *pending) areRepeatable() bool {
	return !slices.ContainsFunc(p.all[p.answered:], func(r request) bool { return !r.isRepeatable })
}

func (p *pending) add(s *Shared, r request, text []byte, now time.Duration) {
	if p.isEmpty() {
		p.firstSince = now
	}
	if r.kind == showsScript {
		p.own++
	}
	if len(p.all) == cap(p.all) && p.answered >= p.count() {
		p.all, p.answered = p.all[:copy(p.all, p.all[p.answered:])], 0
	}
	r.textBytes = int32(len(text))
	p.texts.Push(&s.blocks, text)
	p.all = append(p.all, r)
}

// takeText returns the copy of the first request, which is valid until the next call.
func (p *pending) takeText(s *Shared) []byte {
	n := int(p.first().textBytes)
	if n == 0 {
		return nil
	}
	s.text = p.texts.AppendNext(s.text[:0], n)
	p.texts.Retain(&s.blocks, 0)
	return s.text
}

func (p *pending) removeFirst(now time.Duration) {
	if p.first().kind == showsScript {
		p.own--
	}
	p.answered, p.firstSince = p.answered+1, now
	if p.isEmpty() {
		p.all, p.answered = emptied(p.all, idleRequestsMax), 0
	}
}

// emptied returns an empty slice, which keeps the memory of s only if that has room for at most capMax elements.
func emptied[T request | byte](s []T, capMax int) []T {
	if cap(s) > capMax {
		return nil
	}
	return s[:0]
}
