package link

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	"valkey/frontend/resp"
	"valkey/internal/integer"
	"valkey/protocol/syncset"
)

// Beats are strict mode's heartbeats. A strict replica opens a separate connection for them, with REPLCONF BEATS <run
// id> HISTORY <replication id>; the replication id proves that the address still leads to the same primary. The primary
// then sends beats, each a RESP integer, and the replica answers each with +OK. No data is queued ahead of them, and
// neither end takes the engine lock.
//
// The answer grants the primary a lease of full length. If the replica has first sent REPLCONF CAPA short-leases, a
// beat may instead be a simple string with the number and a lease length in milliseconds, and the answer then grants
// that length. An optional third word names the kept session whose command has been blocking the primary. After CAPA
// stream-watch, the string may end with ";<offset> <milliseconds>": [Beat.Acked] and [Beat.Owed]. After CAPA
// slow-calls, the third word may also have the fingerprint of a slow command from any client.

// Beat is one heartbeat from a strict primary to a replica.
type Beat struct {
	// News is the primary's committed offset (the one that all in-sync replicas have reached), or -1 if it has no in-sync
	// set.
	News int64
	// Lease is the length of the lease that the answer grants, in whole milliseconds.
	Lease time.Duration
	// SlowRequest is the text of a keep.SlowRequest: the request that the primary is stuck in. It is normally empty.
	SlowRequest string
	// Acked is the offset in the last acknowledgement that the primary has from this replica, and Owed is how long it has
	// waited for the next. Both are 0 if it does not say.
	Acked int64
	Owed  time.Duration
}

func (b Beat) wire() []byte {
	var w resp.Writer
	if b == (Beat{News: b.News, Lease: syncset.Lease}) {
		w.Int(b.News)
		return w.Buf
	}
	text := strings.TrimSpace(strconv.FormatInt(b.News, 10) + " " + syncset.FormatLease(b.Lease) + " " + b.SlowRequest)
	if b.Acked != 0 || b.Owed != 0 {
		text += ";" + strconv.FormatInt(b.Acked, 10) + " " + strconv.FormatInt(b.Owed.Milliseconds(), 10)
	}
	w.Simple(text)
	return w.Buf
}

// parseDebt decodes the Acked and Owed of a beat.
func parseDebt(text []byte) (acked int64, owed time.Duration, ok bool) {
	offset, length, _ := bytes.Cut(text, []byte(" "))
	acked, isOffset := integer.Parse(offset)
	ms, err := strconv.ParseUint(string(length), 10, 40)
	return acked, time.Duration(ms) * time.Millisecond, isOffset && err == nil
}

// parseBeat decodes a beat from line, which must not be empty.
func parseBeat(line []byte) (b Beat, ok bool) {
	text, debt, hasDebt := bytes.Cut(bytes.TrimSpace(line[1:]), []byte(";"))
	if hasDebt {
		if b.Acked, b.Owed, ok = parseDebt(debt); !ok {
			return Beat{}, false
		}
	}
	news, length, hasLength := bytes.Cut(text, []byte(" "))
	if b.News, ok = integer.Parse(news); !ok {
		return Beat{}, false
	}
	if !hasLength {
		b.Lease = syncset.Lease
		return b, line[0] == ':'
	}
	length, slowRequest, _ := bytes.Cut(length, []byte(" "))
	b.SlowRequest = string(slowRequest)
	var err error
	b.Lease, err = syncset.ParseLease(string(length))
	return b, err == nil && line[0] == '+'
}

// beatTimeout is the longest that either end waits for the other.
const beatTimeout = 10 * time.Second

// ErrNoBeats says that the primary has refused the connection for lease heartbeats, as Valkey and our releases up to
// 0.4.0 do.
var ErrNoBeats = errors.New("the primary sends no beats")

const wireOK = "+OK\r\n"

// BeatConn is either end of a connection for beats.
type BeatConn struct {
	conn net.Conn
	in   *bufio.Reader
}

// NewBeatConn wraps a connection, which the caller closes.
func NewBeatConn(conn net.Conn) BeatConn { return BeatConn{conn, bufio.NewReader(conn)} }

// Beat is the primary's half: it sends a beat, and waits for the answer.
func (c BeatConn) Beat(b Beat) error { return c.request(b.wire()) }

// request sends wire, and returns an error unless the reply is +OK.
func (c BeatConn) request(wire []byte) error {
	line, err := c.exchange(wire, beatTimeout)
	if err == nil && string(line) != wireOK {
		return fmt.Errorf("%w: %q", ErrNoBeats, bytes.TrimSpace(line))
	}
	return err
}

func (c BeatConn) exchange(wire []byte, timeout time.Duration) (line []byte, err error) {
	if err := c.conn.SetDeadline(time.Now().Add(timeout)); err != nil {
		return nil, err
	}
	if _, err := c.conn.Write(wire); err != nil {
		return nil, err
	}
	return c.in.ReadSlice('\n')
}

// AnswerBeats runs the replica's side of the lease heartbeats. It connects to the primary, and for each [Beat] calls
// heard, which returns how long to wait for the next, and then answers. It answers only if ctx is still alive after
// heard has returned. Any goroutine may call it after Ask.
func (l *Link) AnswerBeats(ctx context.Context, run, history string, heard func(Beat) time.Duration) error {
	var w wire
	dialing, dialed := context.WithTimeout(ctx, beatTimeout)
	defer dialed()
	if err := w.dial(dialing, &l.o); err != nil {
		return err
	}
	ctx, hangUp := context.WithCancel(ctx)
	defer hangUp()
	// Closing may lose an answer to a heartbeat, which only shortens the primary's lease.
	context.AfterFunc(ctx, func() { _ = w.conn.Close() })
	c := NewBeatConn(w.conn)
	if login := l.who.login(); login != nil {
		if err := c.request(command(nil, login...)); err != nil {
			return err
		}
	}
	capabilities := command(nil, "REPLCONF", "CAPA", "short-leases", "CAPA", "stream-watch", "CAPA", "slow-calls")
	if err := c.request(capabilities); err != nil {
		return err
	}
	if err := c.request(command(nil, "REPLCONF", "BEATS", run, "HISTORY", history)); err != nil {
		return err
	}
	timeout := beatTimeout
	for answer := []byte(nil); ctx.Err() == nil; answer = []byte(wireOK) {
		line, err := c.exchange(answer, timeout)
		if err != nil {
			return err
		}
		beat, ok := parseBeat(line)
		if !ok {
			return fmt.Errorf("%w: %q", ErrNoBeats, line)
		}
		timeout = min(heard(beat), beatTimeout)
	}
	return ctx.Err()
}
