package receipts

import "slices"

// receipt says where a session stands once a command's effects are in the data.
type receipt struct {
	number uint64 // It counts the session's receipts from 1.
	end    int64  // The effects end at this offset of the stream.
	taken  uint64 // The command ends at this byte of the session's input.
	output uint64 // Its reply ends at this byte of the session's output.
	state  []byte // It is empty if the session cannot continue from here.
}

// record is what a table has of one session.
type record struct {
	receipts  []receipt // These are the last one that is committed, and all later ones.
	replies   []byte    // This output begins at from, and ends with that of the last receipt.
	from      uint64
	state     []byte // The next receipt has this state.
	touchedMs int64
}

func (r *record) bytes() int { return receiptBytes + len(r.replies) + len(r.state) }

// addReplies takes the replies that end at a position. The front port has the output up to confirmed.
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

// add takes the next receipt.
func (r *record) add(next receipt, committed int64) {
	superseded := 0
	for superseded+1 < len(r.receipts) && r.receipts[superseded+1].end <= committed {
		superseded++
	}
	if superseded > 0 {
		r.receipts = slices.Delete(r.receipts, 0, superseded)
	}
	next.state = r.state
	r.receipts = append(r.receipts, next)
}

// keepReplies reduces the replies to their rest, which begins at a position. A short rest moves to the front of a short
// buffer, so that the next replies fit behind it and a long buffer is freed.
func (r *record) keepReplies(from uint64, rest []byte) {
	r.from = from
	switch {
	case len(rest) > bufferKept:
		r.replies = rest
	case cap(r.replies) > bufferKept:
		r.replies = slices.Clone(rest)
	default:
		r.replies = append(r.replies[:0], rest...)
	}
}

// cutAt drops the receipts whose effects end beyond an offset.
func (r *record) cutAt(offset int64) {
	r.receipts = slices.DeleteFunc(r.receipts, func(each receipt) bool { return each.end > offset })
}

func (r *record) last() receipt { return r.receipts[len(r.receipts)-1] }

// between returns a part of the output, and reports whether the record has all of it.
func (r *record) between(from, to uint64) (replies []byte, ok bool) {
	if from == to {
		return nil, true
	}
	if from < r.from || from > to || to-r.from > uint64(len(r.replies)) {
		return nil, false
	}
	return r.replies[from-r.from : to-r.from], true
}

// copyInto adds the entries that rebuild the record.
func (r *record) copyInto(m *Message) {
	at := r.from
	var state []byte
	for _, each := range r.receipts {
		if !slices.Equal(each.state, state) {
			state = each.state
			m.state(state)
		}
		replies, _ := r.between(at, each.output) // An earlier receipt may end before the replies begin.
		m.receipt(each, 0, uint64(len(replies)))
		m.bytes = append(m.bytes, replies...)
		at = max(at, each.output)
	}
}
