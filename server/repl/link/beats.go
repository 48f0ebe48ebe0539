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

// Beats are strict mode's heartbeats. A strict replica opens a separate connection for them, with REPLCONF BEATS <run
// id> HISTORY <replication id>; the replication id proves that the address still leads to the same primary. The primary
// then sends beats, each a RESP integer, and the replica answers each with +OK. No data is queued ahead of them, and
// neither end takes the engine lock.
//
// The answer grants the primary a lease of full length. If the replica has first sent REPLCONF CAPA short-leases, a
// beat may instead be a simple string with the number and a lease length in milliseconds, and the answer then grants
// that length. An optional third word names the kept session whose command has been blocking the primary.

// Beat is one heartbeat from a strict primary to a replica.
type Beat struct {
	// News is the primary's committed offset (the one that all in-sync replicas have reached), or -1 if it has no in-sync
	// set.
	News int64
	// Lease is the length of the lease that the answer grants, in whole milliseconds.
	Lease time.Duration
	// Hog names the front-port session whose command the primary is stuck in. It is normally empty.
	Hog string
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

// parseBeat decodes a beat from line, which must not be empty.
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

// AnswerBeats runs the replica's side of the lease heartbeats. It connects to the primary, and for each [Beat] calls
// heard and then answers. It answers only if ctx is still alive after heard has returned. Any goroutine may call it
// after Ask.
func (l *Link) AnswerBeats(ctx context.Context, run, history string, heard func(Beat)) error {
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
