package keep

import (
	"bytes"
	"encoding/binary"
)

// Delta is a form of a session's state whose size does not depend on the number of its subscriptions: it has only their
// recent changes. It can stand for the requests in a KindState frame or behind an Outcome, if Terms.Deltas is set.
type Delta struct {
	// Outline is zero in a KindState frame if it is that of the previous one.
	Outline Outline
	Log     ChangeLog
}

// deltaMark is the first byte of a Delta. No request of a state begins with it.
const deltaMark = 0

func isDelta(state []byte) bool { return len(state) > 0 && state[0] == deltaMark }

// Encode returns the delta for a reader that has the changes before position.
func (d Delta) Encode(position uint64) []byte {
	b := appendText([]byte{deltaMark}, d.Outline.Requests)
	b = binary.AppendUvarint(b, uint64(len(d.Outline.Gaps)))
	for _, gap := range d.Outline.Gaps {
		b = binary.AppendUvarint(b, uint64(gap.At))
		b = binary.AppendUvarint(b, uint64(gap.List))
		b = appendText(b, gap.Command)
	}
	d.Log.DropBefore(position)
	return append(binary.AppendUvarint(b, d.Log.From), d.Log.Changes...)
}

// Room returns how many bytes of changes can go with the delta's outline, within CarriedMax.
func (d Delta) Room() int {
	const numbersBytesMax = 3 * binary.MaxVarintLen64
	room := CarriedMax - 1 - numbersBytesMax - len(d.Outline.Requests)
	for _, gap := range d.Outline.Gaps {
		room -= numbersBytesMax + len(gap.Command)
	}
	return room
}

// ParseDelta reports false if state is not a Delta. The changes in the result refer to state, and are not checked.
func ParseDelta(state []byte) (d Delta, ok bool) {
	if !isDelta(state) {
		return d, false
	}
	f := Fields{Rest: state[1:]}
	d.Outline.Requests = bytes.Clone(f.Text())
	const lists = uint64(len(Lists{}))
	gaps := f.Number()
	if gaps > lists {
		return d, false
	}
	var previous uint64
	for range gaps {
		at, list := f.Number(), f.Number()
		if at < previous || at > uint64(len(d.Outline.Requests)) || list >= lists {
			return d, false
		}
		d.Outline.Gaps = append(d.Outline.Gaps, Gap{At: int(at), List: int(list), Command: string(f.Text())})
		previous = at
	}
	d.Log.From = f.Number()
	d.Log.Changes = f.Rest
	return d, !f.Failed && d.Log.End() >= d.Log.From
}
