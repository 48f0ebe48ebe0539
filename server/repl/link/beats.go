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
	"valkey/frontend/syncset"
	"valkey/internal/integer"
)

// A strict replica opens another connection with REPLCONF BEATS <run id> HISTORY <id>. The id proves that the address
// still leads to the same primary. That then sends beats, each a RESP integer, and the replica answers each with +OK.
// No data queues before them, and neither end takes the engine lock.
//
// The answer grants a lease of full length. A replica that has first said REPLCONF CAPA short-leases may also get a
// simple string of the number and a length in milliseconds, and its answer then grants that. A third word names the
// kept session whose command has been holding the primary up.

// Beat is what a primary sends.
type Beat struct {
	News  int64
	Lease time.Duration // The answer grants so many whole milliseconds.
	Hog   string        // It is empty unless the primary is stuck in a command of this session.
}

func (b Beat) wire() []byte {
	var w resp.Writer
	if b.Lease == syncset.Lease && b.Hog == "" {
		w.Int(b.News)
	} else {
		w.Simple(strings.TrimSpace(strconv.FormatInt(b.News, 10) + " " + syncset.FormatLease(b.Lease) + " " + b.Hog))
	}
	return w.Buf
}

// parseBeat reads a line that is not empty.
func parseBeat(line []byte) (b Beat, ok bool) {
	news, length, hasLength := bytes.Cut(bytes.TrimSpace(line[1:]), []byte(" "))
	if b.News, ok = integer.Parse(news); !ok {
		return Beat{}, false
	}
	if !hasLength {
		b.Lease = syncset.Lease
		return b, line[0] == ':'
	}
	length, hog, _ := bytes.Cut(length, []byte(" "))
	b.Hog = string(hog)
	var err error
	b.Lease, err = syncset.ParseLease(string(length))
	return b, err == nil && line[0] == '+'
}

// beatTimeout is how long either end waits for the other.
const beatTimeout = 10 * time.Second

// ErrNoBeats says that the primary has refused the connection for beats, as Valkey and releases up to 0.4.0 do.
var ErrNoBeats = errors.New("the primary sends no beats")

const wireOK = "+OK\r\n"

// BeatConn is either end of such a connection.
type BeatConn struct {
	conn net.Conn
	in   *bufio.Reader
}

// NewBeatConn wraps a connection, which the caller closes.
func NewBeatConn(conn net.Conn) BeatConn { return BeatConn{conn, bufio.NewReader(conn)} }

// Beat is the primary's half: it sends a beat, and waits for the answer.
func (c BeatConn) Beat(b Beat) error { return c.request(b.wire()) }

// request sends something that has to be answered with OK.
func (c BeatConn) request(wire []byte) error {
	line, err := c.exchange(wire)
	if err == nil && string(line) != wireOK {
		return fmt.Errorf("%w: %q", ErrNoBeats, bytes.TrimSpace(line))
	}
	return err
}

func (c BeatConn) exchange(wire []byte) (line []byte, err error) {
	if err := c.conn.SetDeadline(time.Now().Add(beatTimeout)); err != nil {
		return nil, err
	}
	if _, err := c.conn.Write(wire); err != nil {
		return nil, err
	}
	return c.in.ReadSlice('\n')
}

// AnswerBeats is the replica's half. It connects, and tells heard of each beat before it answers. No answer leaves
// unless ctx was still alive after heard returned. Any goroutine may call it after Ask.
func (l *Link) AnswerBeats(ctx context.Context, run, history string, heard func(Beat)) error {
	var w wire
	dialing, dialed := context.WithTimeout(ctx, beatTimeout)
	defer dialed()
	if err := w.dial(dialing, &l.o); err != nil {
		return err
	}
	ctx, hangUp := context.WithCancel(ctx)
	defer hangUp()
	context.AfterFunc(ctx, func() { _ = w.conn.Close() }) // An answer that is lost only shortens the lease.
	c := NewBeatConn(w.conn)
	if login := l.who.login(); login != nil {
		if err := c.request(command(nil, login...)); err != nil {
			return err
		}
	}
	if err := c.request(command(nil, "REPLCONF", "CAPA", "short-leases")); err != nil {
		return err
	}
	if err := c.request(command(nil, "REPLCONF", "BEATS", run, "HISTORY", history)); err != nil {
		return err
	}
	for answer := []byte(nil); ctx.Err() == nil; answer = []byte(wireOK) {
		line, err := c.exchange(answer)
		if err != nil {
			return err
		}
		beat, ok := parseBeat(line)
		if !ok {
			return fmt.Errorf("%w: %q", ErrNoBeats, line)
		}
		heard(beat)
	}
	return ctx.Err()
}
