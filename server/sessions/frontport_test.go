package sessions_test

import (
	"bufio"
	"bytes"
	"io"
	"math"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/frontend/resp"
	"valkey/protocol/keep"
	"valkey/protocol/mux"
)

func (n *node) dial() net.Conn {
	conn, err := new(net.Dialer).DialContext(n.t.Context(), "tcp", n.address)
	must(n.t, err)
	must(n.t, conn.SetDeadline(time.Now().Add(patience)))
	n.t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// ask sends a request, and returns the first line of the answer.
func ask(conn net.Conn, request string) string {
	_, _ = io.WriteString(conn, request) // A refusal may have come before.
	line, _ := bufio.NewReader(conn).ReadString('\n')
	return line
}

// stream is the only stream of a link.
type stream struct {
	t       *testing.T
	conn    net.Conn
	outbox  mux.Outbox
	account mux.Stream
	frames  mux.Decoder

	unsent, unread bytes.Buffer
	isClosed       bool
	// received counts the bytes of the link.
	received int
}

func (n *node) openStream() *stream {
	s := &stream{t: n.t, conn: n.dial()}
	if answer := ask(s.conn, "KEEPSESSION 1 LINK 0\r\n"); !strings.HasPrefix(answer, keep.LinkOK) {
		n.t.Fatalf("the link gets %q", answer)
	}
	s.account = mux.NewStream(1, s)
	s.outbox.Open(&s.account, netip.MustParseAddrPort("127.0.0.1:7"))
	s.outbox.Replenish(&s.account, 0, keep.CarriedMax)
	return s
}

func (s *stream) AppendNext(b []byte, limit int) []byte { return append(b, s.unsent.Next(limit)...) }
func (s *stream) Served()                               {}

func (s *stream) write(b []byte) {
	s.unsent.Write(b)
	for s.unsent.Len() > 0 {
		for s.account.Stalled() {
			s.takeFrames(make([]byte, mux.InitialWindow))
		}
		s.outbox.Schedule(&s.account, s.unsent.Len())
		n, err := s.conn.Write(s.outbox.Next(math.MaxInt32))
		must(s.t, err)
		s.outbox.Sent(n)
	}
}

func (s *stream) Read(b []byte) (int, error) {
	for s.unread.Len() == 0 && !s.isClosed {
		s.takeFrames(b)
	}
	return s.unread.Read(b)
}

// takeFrames reads from the link once, with b as its buffer.
func (s *stream) takeFrames(b []byte) {
	n, err := s.conn.Read(b)
	must(s.t, err)
	s.received += n
	for piece := b[:n]; len(piece) > 0; {
		var f *mux.Frame
		f, piece, err = s.frames.Next(piece)
		must(s.t, err)
		if f == nil {
			continue
		}
		s.unread.Write(f.Bytes)
		s.isClosed = s.isClosed || f.Kind == mux.KindClose || f.Kind == mux.KindAbort
		if f.Kind == mux.KindCredit {
			must(s.t, s.outbox.Credit(&s.account, f.Value))
		}
	}
}

// kept is a front port's end of a session.
type kept struct {
	t      *testing.T
	stream *stream
	in     *bufio.Reader
	frames keep.Decoder
	// sent has the session's requests to its current server, and replies the output that the test has not looked at.
	sent, replies []byte
	// isOld makes it a front port of release 0.7.0.
	isOld bool
}

const waitMs = 3000

// greet begins a handshake with n, and returns the answer. The session's former link stays open.
func (k *kept) greet(n *node, word string, terms keep.Terms) string {
	k.stream, terms.WaitMs = n.openStream(), waitMs
	terms.Deltas = !k.isOld
	k.in = bufio.NewReader(k.stream)
	return k.request(terms.Greeting(word))
}

func (k *kept) request(b []byte) string {
	k.stream.write(b)
	line, err := k.in.ReadString('\n')
	must(k.t, err)
	return line
}

func (n *node) connect() *kept {
	k := &kept{t: n.t}
	says(n.t, k.greet(n, keep.New, keep.Terms{}), keep.OK)
	k.awaitFlags(keep.CrashProtected | keep.Idle)
	return k
}

// moveTo resumes the session on n, and sends the requests that have not run. It returns the handshake's last answer.
func (k *kept) moveTo(n *node) (answer string) {
	point, state := k.frames.Progress, k.frames.State.Script()
	again := slices.Concat(k.frames.Waiting, k.sent[point.Taken:])
	var terms keep.Terms
	if point.Flags.Has(keep.CrashProtected) {
		terms = keep.Terms{Sent: uint64(len(again)), Recovery: keep.RecoveryOf(&k.frames)}
		state = slices.Concat(state, k.sent[point.Taken-point.Replay:point.Taken])
	}
	if answer = k.greet(n, keep.Resume, terms); answer[0] == '-' {
		return answer
	}
	outcome, recovers := keep.ParseOutcome(answer)
	if outcome.StateBytes > 0 {
		state = make([]byte, outcome.StateBytes)
		_, err := io.ReadFull(k.in, state)
		must(k.t, err)
		var fits bool
		if state, fits = k.frames.State.ScriptAfter(state); !fits {
			k.t.Fatal("the receipt's state does not continue that of the recovery point")
		}
	}
	if recovers {
		state = resp.AppendCommand(state, keep.Command)
	}
	if answer = k.request(state); answer != keep.OK {
		return answer
	}
	k.replies = k.deliverable()
	k.frames, k.sent = keep.Decoder{}, again[outcome.Ran:]
	k.awaitFlags(keep.CrashProtected | keep.Idle)
	k.stream.write(k.sent)
	return answer
}

// confirm confirms the last recovery point, along with the next request.
func (k *kept) confirm() { k.stream.outbox.Confirm(&k.stream.account, k.frames.RecoveryPoints) }

// awaitAnswers waits for a progress report that covers all requests.
func (k *kept) awaitAnswers() {
	k.t.Helper()
	k.receive(func() bool { return k.frames.Progress.Taken == uint64(len(k.sent)) })
}

// deliverable returns the replies that a front port would pass on.
func (k *kept) deliverable() []byte { return k.replies[:len(k.replies)-int(k.frames.Provisional)] }

func (k *kept) receive(until func() bool) {
	k.t.Helper()
	for b := make([]byte, 4096); !until(); {
		n, err := k.in.Read(b)
		must(k.t, err)
		replies, err := k.frames.Decode(b[:n])
		must(k.t, err)
		k.replies = append(k.replies, replies...)
	}
}

func (k *kept) awaitFlags(flags keep.Flags) {
	k.t.Helper()
	k.receive(func() bool { return k.frames.Progress.Flags.Has(flags) })
}

// send sends a pipeline, whose commands are separated by "; ".
func (k *kept) send(pipeline string) *kept {
	start := len(k.sent)
	for request := range strings.SplitSeq(pipeline, "; ") {
		k.sent = resp.AppendCommand(k.sent, strings.Fields(request)...)
	}
	k.stream.write(k.sent[start:])
	return k
}

// gets checks the first word of each of the next lines of output.
func (k *kept) gets(words string) {
	k.t.Helper()
	for want := range strings.FieldsSeq(words) {
		k.receive(func() bool { return bytes.Contains(k.deliverable(), []byte("\n")) })
		var line []byte
		line, k.replies, _ = bytes.Cut(k.replies, []byte("\r\n"))
		if got, _, _ := strings.Cut(string(line), " "); got != want {
			k.t.Fatalf("got %q in place of %s, of %s", line, want, words)
		}
	}
}

func says[T ~string](t *testing.T, got string, want T) {
	t.Helper()
	if !strings.Contains(got, string(want)) {
		t.Fatalf("got %q, want %q", got, want)
	}
}
