package adapter

import (
	"bytes"
	"encoding/binary"
	"slices"
	"time"

	"valkey/frontend/resp"
	"valkey/protocol/keep"
)

// output reads a server's replies and messages.
type output struct {
	scanner scanner
	// value is the beginning of the current value, up to valueMax bytes.
	value    []byte
	valueMax int
	// streams is set if the current value goes to the client as it comes. Any other is judged once it is whole.
	streams bool
	// confirmations is how many more the first request gets, if it changes subscriptions.
	confirmations int
	// hasForwarded is set if the session has got bytes since the last progress report.
	hasForwarded bool

	// withheld is all output from an error of a server that has stepped down, or nil. withheldAt is when that came.
	withheld   []byte
	withheldAt time.Duration
	// passesErrors is set while such output is passed on after all.
	passesErrors bool
}

// Replies takes the next bytes of the server, and appends the frames that carry them. It must not be called while
// Withholds.
func (a *Adapter) Replies(frames, b []byte, now time.Duration) []byte {
	if a.phase == live {
		start := len(frames)
		frames = keep.AppendHeader(frames, keep.KindData, 0)
		body := len(frames)
		for len(b) > 0 && a.phase == live && (!a.input.isOpaque || !a.isAnswered()) {
			frames, b = a.takeValue(frames, b, now)
		}
		if len(frames) == body {
			frames = frames[:start]
		} else {
			a.output.hasForwarded = true
			binary.BigEndian.PutUint64(frames[start+1:], uint64(len(frames)-body))
		}
	}
	for len(b) > 0 && a.phase < live && a.arrival.refusal == "" {
		_, b = a.takeValue(nil, b, now)
	}
	frames = a.becomeRaw(frames)
	if a.phase == raw {
		return append(frames, b...)
	}
	return frames
}

// takeValue consumes b up to the end of a value, and appends what the client gets.
func (a *Adapter) takeValue(toClient, b []byte, now time.Duration) (_, rest []byte) {
	o := &a.output
	if !o.scanner.isInValue() {
		a.beginValue(resp.Kind(b[0]))
	}
	n, ok := o.scanner.next(b)
	if !ok {
		a.giveUp()
		return toClient, b
	}
	if !o.streams && a.phase == live && len(o.value)+n > o.valueMax && a.pending.own == 0 {
		o.streams, toClient = true, append(toClient, o.value...)
	}
	o.value = append(o.value, b[:min(n, o.valueMax-len(o.value))]...)
	if o.streams {
		toClient = append(toClient, b[:n]...)
	}
	switch {
	case o.scanner.isInValue():
	case a.phase != live:
		a.takeRestoreReply(now)
	case !o.streams && !o.passesErrors && IsDemotion(o.value):
		o.withheld, o.withheldAt = slices.Concat(o.value, b[n:]), now
		return toClient, nil
	default:
		toClient = a.takeReply(toClient, now)
	}
	return toClient, b[n:]
}

func (a *Adapter) beginValue(first resp.Kind) {
	o := &a.output
	o.value, o.valueMax, o.streams = emptied(o.value), headBytes, a.phase == live
	switch {
	case first == resp.KindPush:
	case a.pending.own > 0:
		o.valueMax, o.streams = carriedScriptBytesMax, false
	case first == resp.KindError, !a.pending.isEmpty() && a.pending.first().kind == discardsInstead:
		o.valueMax, o.streams = idleBytesMax, false
	}
}

// giveUp is for output that cannot be read. The client gets it as it is.
func (a *Adapter) giveUp() {
	if a.phase < live {
		a.arrival.refusal = keep.ErrState
	}
	a.Close()
	a.pending = pending{}
	a.output.scanner = scanner{}
	a.input.isOpaque = true
}

// isMessage reports whether the value that has just ended answers no request.
func (a *Adapter) isMessage() bool {
	const wordLine = 2 // behind the header of the array, and that of the word
	value := a.output.value
	first := resp.Kind(value[0])
	if first != resp.KindPush && (first != resp.KindArray || a.state.speaksRESP3 || !a.state.listens()) {
		return false
	}
	for range wordLine {
		_, value, _ = bytes.Cut(value, []byte("\r\n"))
	}
	word, _, _ := bytes.Cut(value, []byte("\r\n"))
	if first == resp.KindPush {
		return !bytes.HasSuffix(word, []byte("subscribe"))
	}
	return bytes.HasSuffix(word, []byte("message"))
}

// takeReply handles a whole value for a live session. If that was not streamed, it appends what the client gets.
func (a *Adapter) takeReply(toClient []byte, now time.Duration) []byte {
	o := &a.output
	value := o.value
	switch {
	case a.isMessage():
	case a.pending.isEmpty(): // A server that refuses a connection answers before it is asked.
		a.input.isOpaque = true
	case a.pending.own > 0:
		a.learnScript(a.pending.takeText(a.shared), value)
		a.pending.removeFirst(now)
		return toClient
	case a.pending.first().kind == discardsInstead && resp.Kind(value[0]) == resp.KindError && a.state.isInTransaction:
		a.phase = lost // The user may not end the transaction that way.
		return toClient
	default:
		if a.pending.first().kind == discardsInstead {
			value = a.state.failedExec(value)
		}
		if a.pending.first().kind == logsIn && bytes.HasPrefix(value, []byte(needsNoPassword)) {
			value = []byte(keep.OK) // The fleet wants a password, so one login has to suit both sides.
		}
		a.noteReply(now)
	}
	if o.streams {
		return toClient
	}
	return append(toClient, value...)
}

// noteReply applies a reply to the first request.
func (a *Adapter) noteReply(now time.Duration) {
	o := &a.output
	if o.confirmations == 0 {
		r := a.pending.first()
		o.confirmations = a.state.follow(a.shared, r.kind, a.pending.takeText(a.shared), o.value)
	}
	o.confirmations--
	if o.confirmations == 0 {
		a.pending.removeFirst(now)
	}
}
