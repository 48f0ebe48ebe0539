package core

import (
	"encoding/binary"
	"io"
	"net/netip"
	"testing"
	"time"

	"valkey/frontend/timers"
	"valkey/protocol/keep"
	"valkey/protocol/mux"
)

// socket is a Client or a LinkSocket, whose other end the test plays.
type socket struct {
	in, out             []byte
	unacknowledged      time.Duration
	hasHungUp, hasEnded bool
	hasFailed           bool
	cannotSend          bool
	hasRepeated         bool
	readError           error
}

func (s *socket) Read(limit int) (b []byte, err error) {
	n := min(limit, len(s.in))
	b, s.in = s.in[:n], s.in[n:]
	return b, s.readError
}

func (s *socket) Write(b []byte)                        { s.out = append(s.out, b...) }
func (s *socket) EndOutput()                            { s.hasEnded = true }
func (s *socket) Close()                                { s.hasEnded = true }
func (s *socket) HasHungUp() bool                       { return s.hasHungUp }
func (s *socket) Unacknowledged() (time.Duration, bool) { return s.unacknowledged, true }
func (s *socket) HasRepeated() bool                     { return s.hasRepeated }
func (s *socket) CannotSend() bool                      { return s.cannotSend }
func (s *socket) Unsent() int                           { return 0 }
func (s *socket) HasFailed() bool                       { return s.hasFailed }
func (s *socket) RoundTrip() time.Duration              { return 0 }
func (s *socket) SendRate() uint64                      { return 0 }
func (s *socket) Watch(bool)                            {}
func (s *socket) Fail()                                 { s.hasFailed = true }
func (s *socket) WidenWindow()                          {}
func (s *socket) DiscardOnClose()                       {}
func (s *socket) LimitUnsent(int)                       {}

// rig is a pool with one session, and its Shell.
type rig struct {
	*Pool
	t       *testing.T
	session *Session
	client  socket

	// link and own were dialed last, and server was connected last.
	link       *Link
	own        *OwnLink
	server     *socket
	lacksLinks bool
	adapts     bool
	level      keep.LinkLevel

	metrics   [MetricCount]int64
	dials     int
	abandoned error
	buffer    []byte
}

func (r *rig) TakesLinks() bool                           { return !r.lacksLinks }
func (r *rig) Adapts() bool                               { return r.adapts }
func (r *rig) Random() uint64                             { return 0 }
func (r *rig) NextLinkNumber() uint32                     { return 0 }
func (r *rig) DialOwn(o *OwnLink, _ Entry)                { r.own = o }
func (r *rig) LosesLargePackets()                         {}
func (r *rig) IsOnThisMachine(netip.Addr) bool            { return false }
func (r *rig) DoubtSupport()                              {}
func (r *rig) Count(m Metric, delta int64)                { r.metrics[m] += delta }
func (r *rig) Refusal(_ netip.AddrPort, why error) []byte { return []byte(why.Error()) }
func (r *rig) Abandoned(_ netip.AddrPort, why error)      { r.abandoned = why }

func (r *rig) DialLink(k *Link, _ Dial) func() {
	r.dials++
	r.link = k
	return func() {}
}

func newRig(t *testing.T) *rig {
	r := &rig{t: t, level: keep.Challenges}
	r.Pool = NewPool(r, "m")
	r.Now = time.Hour
	settings := timers.Settings{DownAfter: 30 * time.Second, RecoverWithin: 1500 * time.Millisecond}
	r.Timeouts = Fleet{Settings: settings}.Timeouts(0, false)
	r.session = r.Admit(&r.client, netip.AddrPort{}, Entry{}, 0)
	return r
}

// liveRig returns a rig whose session a server has accepted with the given progress report.
func liveRig(t *testing.T, progress string) *rig {
	return newRig(t).accept(progress)
}

func (r *rig) accept(progress string) *rig {
	r.connect()
	r.answer(keep.OK + frame(keep.KindState, "state") + progress)
	r.server.out = nil
	return r
}

func frame(kind keep.Kind, body string) string {
	return string(keep.AppendFrame(nil, kind, []byte(body)))
}

func progressFrame(flags keep.Flags) string {
	return string(keep.Progress{Flags: flags}.Append(nil))
}

func recoveryPoint(primaryTerm, taken uint64) string {
	point := keep.Progress{Taken: taken, Flags: keep.CrashProtected}
	point.Point.PrimaryTerm = primaryTerm
	return string(point.Append(nil))
}

func (r *rig) connect() {
	r.server = new(socket)
	r.link.Connected(r.server, r.level, 1)
	r.EndTurn()
}

func (r *rig) request(text string) {
	r.buffer = append(r.buffer[:0], text...)
	r.client.in = r.buffer
	r.session.Serve(true)
	r.EndTurn()
}

func (r *rig) answer(text string) { r.send(mux.KindData, r.link.lastID, []byte(text)) }

// send delivers a frame from the server.
func (r *rig) send(kind mux.Kind, stream uint32, body []byte) {
	r.buffer = binary.BigEndian.AppendUint32(append(r.buffer[:0], byte(kind)), stream)
	r.buffer = append(binary.BigEndian.AppendUint32(r.buffer, uint32(len(body))), body...)
	r.server.in = r.buffer
	r.link.Serve(true)
	r.EndTurn()
}

// pass lets time pass, with a turn whenever the pool asks for one.
func (r *rig) pass(d time.Duration) {
	for end := r.Now + d; r.Now < end; r.EndTurn() {
		r.Now = min(end, r.Now+r.Patience())
	}
}

// recoverAt breaks the link. A server in the given primary term then reports that so many bytes have run, with those
// replies.
func (r *rig) recoverAt(primaryTerm, ran uint64, replies string) {
	r.link.Fail(io.EOF)
	r.connect()
	r.answer(string(keep.Outcome{Ran: ran}.Append(nil)))
	r.server.out = nil
	r.answer(keep.OK + frame(keep.KindState, "state") + frame(keep.KindData, replies) + recoveryPoint(primaryTerm, 0))
}

// expect checks all that the client has got, and the requests that the server has got since the handshake.
func (r *rig) expect(replies, requests string) {
	r.t.Helper()
	var frames mux.Decoder
	var sent []byte
	for rest := r.server.out; len(rest) > 0; {
		var f *mux.Frame
		if f, rest, _ = frames.Next(rest); f != nil && f.Kind == mux.KindData {
			sent = append(sent, f.Bytes...)
		}
	}
	if string(r.client.out) != replies || string(sent) != requests {
		r.t.Fatalf("the client has %q and the server %q, want %q and %q", r.client.out, sent, replies, requests)
	}
}
