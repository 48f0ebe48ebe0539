package sim

import (
	"bytes"
	"math"
	"slices"

	"valkey/server/repl"
	"valkey/server/sessions/receipts"
)

// How a process's table of receipts follows its role, its data and its primary.

// feed is the part of a replica's link that lies beside the stream.
type feed struct {
	reader  *repl.Reader // The link lasts while the replica has this one.
	queue   []letter
	copied  bool // It has brought a copy.
	foreign bool // It has brought a part of the stream before any copy.
}

// letter is a message on its way to a replica.
type letter struct {
	bytes  []byte
	before int64 // It arrives before the stream passes this offset, and maybe much earlier.
	isCopy bool
	line   lineage
}

// reset makes the table inactive.
func (h *host) reset() { h.table, h.line = receipts.Table{}, lineage{} }

// lead begins a tenure at the end of the data.
func (h *host) lead() {
	if !h.s.last.has(h.line.committed) {
		h.line = lineage{}
	}
	id := h.k.f.Rand.Uint64()
	h.table.Lead(id, h.s.history.Offset())
	h.line.tenures = append(slices.Clip(h.line.tenures), followed{id, math.MaxInt64})
}

// activate has a primary begin to make receipts.
func (h *host) activate() {
	h.lead()
	h.table.Copy(&h.message)
	h.publish(true)
}

// publish ends a message. It precedes all that the stream has got since the last one.
func (h *host) publish(isCopy bool) {
	if committed := h.committed(); h.table.Active() && committed > 0 {
		h.message.Commit(committed)
		h.line.committed = h.s.last.upTo(committed)
	}
	h.apply(h.message.Bytes())
	l := letter{bytes: bytes.Clone(h.message.Bytes()), before: h.published, isCopy: isCopy, line: h.line}
	for _, r := range h.s.replicas {
		if to := h.k.host(r); to.isFed() && !to.older {
			to.feed.queue = append(to.feed.queue, l)
		}
	}
	h.message.Reset()
	h.published = h.s.history.Offset()
}

// upTo is the last effect that ends within an offset.
func (e *effect) upTo(offset int64) *effect {
	for e != nil && e.end > offset {
		e = e.prev
	}
	return e
}

func (h *host) apply(message []byte) {
	if err := h.table.Apply(message, h.k.nowMs()); err != nil {
		h.k.f.check.fail(staysOpen, "%s: %v", h.s.addr(), err)
	}
}

func (h *host) isFed() bool { return h.s.linkUp && h.feed.reader == h.s.reader }

// deliver applies the next n messages of the link.
func (h *host) deliver(n int) {
	for _, l := range h.feed.queue[:n] {
		h.apply(l.bytes)
		h.feed.copied = h.feed.copied || l.isCopy
		h.line = l.line
	}
	h.feed.queue = h.feed.queue[n:]
}

// linked follows the beginning of a replica's stream. Only a primary sends a copy, as a replica passes no message on.
func (k *keptSessions) linked(s *server) {
	if k == nil {
		return
	}
	h, from := k.host(s), k.hosts[s.strict.source]
	h.feed = feed{reader: s.reader}
	if from != nil && from.s.primary == "" && from.table.Active() && !h.older {
		var m receipts.Message
		from.table.Copy(&m)
		h.feed.queue = []letter{{bytes: m.Bytes(), isCopy: true, line: from.line}}
	}
}

// reads precedes a replica's step to the data up to next.
func (k *keptSessions) reads(s *server, next *effect) {
	if k == nil {
		return
	}
	h := k.host(s)
	for len(h.feed.queue) > 0 && h.feed.queue[0].before < next.end {
		h.deliver(1)
	}
	switch {
	case h.feed.copied || !h.table.Active():
	case next.written > s.history.Offset():
		h.reset()
	case !h.feed.foreign: // Probes and records must not pass for the effects whose receipts have come early.
		h.feed.foreign = true
		h.line.tenures = slices.Clone(h.line.tenures)
		last := &h.line.tenures[len(h.line.tenures)-1]
		last.until = s.history.Offset()
		h.lead()
	}
}

// replaced follows a full sync, a failed load and a restore.
func (k *keptSessions) replaced(s *server) {
	if k != nil {
		h := k.host(s)
		h.endSessions()
		h.reset()
	}
}

// promoted follows a replica's promotion.
func (k *keptSessions) promoted(s *server) {
	if k != nil && k.host(s).table.Active() {
		k.host(s).lead()
	}
}
