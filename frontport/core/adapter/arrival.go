package adapter

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"valkey/frontend/resp"
	"valkey/internal/integer"
	"valkey/protocol/keep"
)

// residue has the fields of the server's session.Residue that an adapter sets or heeds.
type residue struct {
	ID        uint64 `json:"id"`
	IsAdapted bool   `json:"adapted,omitempty"`
	Wrote     bool   `json:"wrote,omitempty"`
	Watched   bool   `json:"watched,omitempty"`
	Aborted   bool   `json:"aborted,omitempty"`
	Caching   bool   `json:"caching,omitempty"`
	WaitMs    int64  `json:"wait_ms,omitempty"`

	// History is set if a server of the fleet has handed the session over.
	History string `json:"history,omitempty"`
	// No request gives an old server's connection the following three.
	Reply    uint8  `json:"reply,omitempty"`
	Target   bool   `json:"target,omitempty"`
	Redirect uint64 `json:"redirect,omitempty"`
}

// arrival is the handshake of a session, and what the session has brought along for its next requests.
type arrival struct {
	// owesInvitation is set until RESUME has its OK. hasState is set once all of the state has come.
	owesInvitation, hasState bool
	// refusal is "" unless the session cannot come here.
	refusal resp.Error
	residue residue
	// optional says of each unanswered request of the state whether the session can do without it.
	optional []bool

	// failsExec is set while the session watches keys on its last server.
	failsExec bool
	// wait is what remains of the timeout of its first request, or 0.
	wait time.Duration
}

// takeHandshake handles a request that precedes the client's own.
func (a *Adapter) takeHandshake(toServer, text []byte, argv [][]byte, now time.Duration) []byte {
	v := &a.arrival
	switch {
	case len(argv) == 0:
	case a.phase == greeting:
		resumes := string(argv[len(argv)-1]) == keep.Resume
		a.phase = restoring
		v.owesInvitation = resumes
		v.hasState = !resumes
	case string(argv[0]) == keep.Command:
		v.hasState = true
		if json.Unmarshal(argv[len(argv)-1], &v.residue) != nil {
			v.refusal = keep.ErrState
		}
	default:
		k := kindOf(argv)
		isLabel := k == sets && len(argv) > 1 && (is(argv[1], "setinfo") || is(argv[1], "capa"))
		isLoad := k == definesScript && is(argv[0], "script") && a.input.transactionBytes == 0
		v.optional = append(v.optional, isLabel || isLoad)
		a.input.followTransaction(k, uint64(len(text)))
		a.pending.add(a.shared, request{kind: k}, text, now)
		return append(toServer, text...)
	}
	return toServer
}

// takeRestoreReply handles a whole value that comes before the session is accepted.
func (a *Adapter) takeRestoreReply(now time.Duration) {
	v, value := &a.arrival, a.output.value
	switch {
	case a.isMessage():
		if a.state.listens() {
			v.refusal = keep.ErrMessages
		}
		return
	case a.pending.isEmpty():
		v.refusal = keep.ErrState
		return
	case bytes.HasPrefix(value, []byte("-LOADING ")), bytes.HasPrefix(value, []byte("-BUSY ")):
		v.refusal = cmp.Or(v.refusal, keep.ErrNotPrimary)
	case resp.Kind(value[0]) == resp.KindError && !v.optional[0]:
		v.refusal = cmp.Or(v.refusal, keep.ErrCommand)
	}
	a.noteReply(now)
	v.optional = v.optional[len(v.optional)-a.pending.count():]
}

// answer appends the answers of the handshake that are due.
func (a *Adapter) answer(frames []byte, isTimely bool) []byte {
	v, r := &a.arrival, &a.arrival.residue
	if v.owesInvitation {
		frames, v.owesInvitation = append(frames, keep.OK...), false
	}
	switch {
	case v.refusal != "":
	case !v.hasState || !a.isAnswered():
		return frames
	case r.Reply != 0, r.Target, r.Redirect != 0, r.Aborted, r.Caching:
		v.refusal = keep.ErrCommand
	case a.state.listens() && (r.History == "" || !isTimely || a.state.hearsKeyEvents()):
		v.refusal = keep.ErrMessages
	default:
		return a.accept(frames)
	}
	a.phase = ended
	return append(frames, "-"+string(v.refusal)+"\r\n"...)
}

func (a *Adapter) accept(frames []byte) []byte {
	v := &a.arrival
	a.phase, a.state.isWatching = live, v.residue.Watched
	v.failsExec, v.wait = v.residue.Watched, time.Duration(v.residue.WaitMs)*time.Millisecond
	frames = append(frames, keep.OK...)
	if a.state.isTracking && a.state.speaksRESP3 { // This server does not know which keys the client has cached.
		return keep.AppendFrame(frames, keep.KindData, []byte(">2\r\n$10\r\ninvalidate\r\n_\r\n"))
	}
	return frames
}

// amend appends another request in place of argv, if that would mean something else here than on the last server.
func (v *arrival) amend(toServer []byte, r *request, argv [][]byte, isQueued bool) (_ []byte, isAmended bool) {
	wait := v.wait
	v.wait = 0
	switch {
	case r.kind == blocks && wait > 0 && timeoutOf(argv) > 0:
		r.timeout = max(wait, waitMin)
		return resp.AppendCommand(toServer, withTimeout(argv, r.timeout)...), true
	case r.kind == scans:
		return restartScan(toServer, argv)
	case r.kind == executes && isQueued && v.failsExec:
		r.kind, v.failsExec = discardsInstead, false
		return resp.AppendCommand(toServer, "DISCARD"), true
	case r.kind == resets, r.kind == discards && isQueued, r.kind == unwatches && !isQueued:
		v.failsExec = false
	}
	return toServer, false
}

// restartScan begins again if a server of the fleet has made the cursor. The old server would take it for one of its
// own, and miss elements. Its own are that large only in a table of a billion elements.
func restartScan(toServer []byte, argv [][]byte) (_ []byte, isAmended bool) {
	at := 2
	if is(argv[0], "scan") {
		at = 1
	}
	if at >= len(argv) {
		return toServer, false
	}
	if cursor, ok := integer.Parse(argv[at]); !ok || cursor/keep.CursorMark != 1 {
		return toServer, false
	}
	argv = slices.Clone(argv)
	argv[at] = []byte("0")
	return resp.AppendCommand(toServer, argv...), true
}
