package receipts

import (
	"bytes"
	"slices"
)

// receipt records how far a session has got once one command's effects are in the data.
type receipt struct {
	// number counts the session's receipts from 1.
	number uint64
	// end is the replication offset at which the command's effects end.
	end int64
	// taken is the position in the session's input at which the command ends.
	taken uint64
	// output is the position in the session's output at which the command's reply ends.
	output uint64
	// state is the session's state, encrypted. It is empty if the session cannot continue from here.
	state []byte
}

// record holds what a server remembers of one session for a recovery: how far its commands have run, and their replies.
type record struct {
	// receipts records how far the session had run after each write: the last committed one, and all later ones.
	receipts []receipt
	// earlier has the last receipt of each state before those, for as long as its reply is kept. A state may be a
	// keep.Delta that builds on them. earlierBytes is the size of their states.
	earlier      []receipt
	earlierBytes int
	// replies is the session's output from position from up to the last receipt's output.
	replies []byte
	from    uint64
	// isLent is set if others refer to the memory of replies, which may then grow but not be overwritten.
	isLent bool
	// state is the session's encrypted state, which goes into each new receipt until a message from the primary changes
	// it.
	state     []byte
	touchedMs int64
}

func (r *record) bytes() int { return receiptBytes + len(r.replies) + len(r.state) + r.earlierBytes }

// addReplies appends replies, which end at position output of the session's reply stream. It drops the bytes before
// position confirmed, since the front port (the proxy) has received those.
func (r *record) addReplies(output uint64, replies []byte, confirmed uint64, isLasting bool) {
	start := output - uint64(len(replies))
	switch end := r.from + uint64(len(r.replies)); {
	case start != end || confirmed >= end:
		r.keepReplies(start, nil)
	case confirmed > r.from:
		r.keepReplies(confirmed, r.replies[confirmed-r.from:])
	}
	if isLasting && len(r.replies) == 0 && len(replies) > bufferKept {
		r.replies = slices.Clip(replies)
	} else {
		r.replies = append(r.replies, replies...)
	}
}

// add appends a receipt, which records how far the session has run. It drops the receipts that a later, committed one
// supersedes.
func (r *record) add(next receipt, committed int64) {
	superseded := 0
	for superseded+1 < len(r.receipts) && r.receipts[superseded+1].end <= committed {
		if old := r.receipts[superseded]; old.output > r.from && !bytes.Equal(old.state, r.receipts[superseded+1].state) {
			r.earlier = append(r.earlier, old)
			r.earlierBytes += len(old.state)
		}
		superseded++
	}
	r.trimEarlier()
	if superseded > 0 {
		r.receipts = slices.Delete(r.receipts, 0, superseded)
	}
	next.state = r.state
	r.receipts = append(r.receipts, next)
}

func (r *record) trimEarlier() {
	for len(r.earlier) > 0 && (r.earlier[0].output <= r.from || r.earlierBytes > earlierBytesMax) {
		r.earlierBytes -= len(r.earlier[0].state)
		r.earlier[0] = receipt{}
		r.earlier = r.earlier[1:]
	}
}

// statesBetween returns the states of the receipts after the given number, oldest first, without the last state.
func (r *record) statesBetween(number uint64) (states [][]byte) {
	all := slices.Concat(r.earlier, r.receipts)
	for i, each := range all[:len(all)-1] {
		if each.number > number && !bytes.Equal(each.state, all[i+1].state) {
			states = append(states, each.state)
		}
	}
	return states
}

// keepReplies replaces r.replies by rest, which begins at position from of the session's output. If rest is short, it
// is copied to the front of a small buffer, so that the next replies fit after it and a large buffer is freed.
func (r *record) keepReplies(from uint64, rest []byte) {
	r.from = from
	switch {
	case len(rest) > bufferKept:
		r.replies = rest
	case cap(r.replies) > bufferKept || r.isLent:
		r.replies, r.isLent = slices.Clone(rest), false
	default:
		r.replies = append(r.replies[:0], rest...)
	}
}

// cutAt drops the receipts (records of commands that have run) of the writes that end after the replication
// offset.
func (r *record) cutAt(offset int64) {
	r.receipts = slices.DeleteFunc(r.receipts, func(each receipt) bool { return each.end > offset })
}

func (r *record) last() receipt { return r.receipts[len(r.receipts)-1] }

// between lends the session's output between two positions, and reports whether the record has all of it.
func (r *record) between(from, to uint64) (replies []byte, ok bool) {
	if from == to {
		return nil, true
	}
	if from < r.from || from > to || to-r.from > uint64(len(r.replies)) {
		return nil, false
	}
	r.isLent = true
	return slices.Clip(r.replies[from-r.from : to-r.from]), true
}

// copyInto appends to m the entries from which another server can rebuild r. At each long reply, it moves m's bytes
// and then that reply to the end of parts.
func (r *record) copyInto(m *Message, parts [][]byte) [][]byte {
	at := r.from
	var state []byte
	for _, each := range slices.Concat(r.earlier, r.receipts) {
		if !slices.Equal(each.state, state) {
			state = each.state
			m.state(state)
		}
		// An earlier receipt may end before the kept replies begin, and then gets none.
		replies, _ := r.between(at, each.output)
		m.receipt(each, 0, uint64(len(replies)))
		if len(replies) < lentMin {
			m.bytes = append(m.bytes, replies...)
		} else {
			parts, m.bytes = append(parts, m.bytes, replies), nil
		}
		at = max(at, each.output)
	}
	return parts
}
