//go:build e2e

package ha_test

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"valkey/frontend/resp"
	"valkey/protocol/keep"
	"valkey/protocol/mux"
	"valkey/testenv"
	"valkey/testenv/ha"
)

// handLink imitates a front port's multiplexed link with one stream, so that a test can drop the link at any moment.
type handLink struct {
	t    *testing.T
	conn net.Conn
	in   *bufio.Reader
}

func openHandLink(t *testing.T, server *ha.Node, greeting []byte) handLink {
	t.Helper()
	conn, err := net.Dial("tcp", server.Addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(testenv.Patience)) // A failure shows in the next read.
	l := handLink{t, conn, bufio.NewReader(conn)}
	fmt.Fprintf(conn, "%s", resp.AppendCommand(nil, keep.Command, keep.Version, keep.Link, "0"))
	if line, err := l.in.ReadString('\n'); !strings.HasPrefix(line, keep.LinkOK) {
		t.Fatalf("the link begins with %q, %v", line, err)
	}
	l.send(mux.KindOpen, append(net.ParseIP("127.0.0.1"), 1, 1))
	l.send(mux.KindData, greeting)
	return l
}

func (l handLink) send(kind mux.Kind, b []byte) {
	fmt.Fprintf(l.conn, "%c\x00\x00\x00\x01%s%s", kind, binary.BigEndian.AppendUint32(nil, uint32(len(b))), b)
}

// next returns the stream's next bytes, or nil once the server has closed it.
func (l handLink) next() []byte {
	for {
		header := l.read(9)
		switch mux.Kind(header[0]) {
		case mux.KindData:
			return l.read(binary.BigEndian.Uint32(header[5:]))
		case mux.KindClose, mux.KindAbort:
			return nil
		}
	}
}

func (l handLink) read(n uint32) []byte {
	b := make([]byte, n)
	if _, err := io.ReadFull(l.in, b); err != nil {
		l.t.Fatal(err)
	}
	return b
}

// recoverableLink begins a session and waits for its first recovery point. It returns the recovery request that a front
// port would send for it.
func recoverableLink(t *testing.T, primary *ha.Node) (handLink, *keep.Recovery) {
	t.Helper()
	l := openHandLink(t, primary, keep.Terms{WaitMs: testenv.Patience.Milliseconds()}.Greeting(keep.New))
	var d keep.Decoder
	for piece := []byte(strings.TrimPrefix(string(l.next()), keep.OK)); ; piece = l.next() {
		if _, err := d.Decode(piece); err != nil {
			t.Fatal(err)
		}
		if d.RecoveryPoints > 0 {
			return l, keep.RecoveryOf(&d)
		}
	}
}

// askAbout sends the recovery request q to primary, and returns the first line of the answer.
func askAbout(t *testing.T, primary *ha.Node, q *keep.Recovery) string {
	t.Helper()
	l := openHandLink(t, primary, keep.Terms{WaitMs: testenv.Patience.Milliseconds(), Recovery: q}.Greeting(keep.Resume))
	line, _, _ := strings.Cut(string(l.next()), "\r\n")
	return line
}

func TestSessionDoesNotContinueWithoutAReplyThatWasCut(t *testing.T) {
	t.Parallel()
	f := ha.Start(t, ha.Options{Strict: true, Lines: "client-output-buffer-limit normal 64kb 0 0\n"})
	primary := f.Settle(t)
	says(t, primary, "OK", "SET", "long", strings.Repeat("v", 10_000))
	l, q := recoverableLink(t, primary)
	l.send(mux.KindData, []byte("MULTI\r\nINCR n\r\n"+strings.Repeat("GET long\r\n", 20)+"EXEC\r\n"))
	for l.next() != nil { // Discard all output, so that the simulated front port never learns that the session was closed.
		continue
	}
	if answer := askAbout(t, primary, q); answer != "-"+keep.ErrUnproven.Error() {
		t.Errorf("the reply to EXEC is gone, and the server answers %q", answer)
	}
}
