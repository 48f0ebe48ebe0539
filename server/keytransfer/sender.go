package keytransfer

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"syscall"
	"time"

	"valkey/frontend/resp"
	"valkey/frontend/shell"
	"valkey/server/engine"
)

// sender transfers keys to one other server, one migration at a time, over a connection that it keeps open for a while
// when idle. A migration holds the engine lock only to pack keys and to delete those that have arrived.
type sender struct {
	m       *Migrator
	address string
	// hold runs a function under the engine lock.
	hold func(func())

	// queue holds the pending migrations, each for a client that waits or has since disconnected. The engine lock guards
	// it.
	queue []*engine.Migration
	// wake signals that the queue is not empty. It has capacity 1.
	wake chan struct{}

	// The remaining fields belong to the sender's goroutine.
	conn net.Conn
	// stop cancels the callback that closes conn when the Migrator's context ends.
	stop func() bool
	in   *bufio.Reader
	// db is the database that is selected on conn, or -1 if that is unknown.
	db  int64
	buf []byte
}

const (
	// courierIdle is how long an idle connection stays open.
	courierIdle = 10 * time.Second
	// couriersKept is the number of senders above which an idle one ends at once.
	couriersKept = 64
	// courierChunk is the most bytes that are written at once. Each chunk gets the migration's whole timeout.
	courierChunk = 64 << 10
	// courierLine is the maximum length of a reply line.
	courierLine = 4 << 10
	// pausePoll is how often a migration checks whether writes are still paused.
	pausePoll = 10 * time.Millisecond
)

func (c *sender) run() {
	defer c.hangUp()
	idle := time.NewTimer(courierIdle)
	defer idle.Stop()
	for {
		m, stay := c.take(false)
		for m != nil {
			c.carry(m)
			m, stay = c.take(false)
		}
		if !stay {
			return
		}
		idle.Reset(courierIdle)
		select {
		case <-c.wake:
		case <-idle.C:
			if m, stay := c.take(true); m != nil {
				c.carry(m)
			} else if !stay {
				return
			}
		case <-c.m.Context.Done():
			return
		}
	}
}

// take removes the next migration from the queue. If there is none, stay reports whether the sender should keep
// waiting. The sender must quit if its idle timeout has passed (long is set) or there are too many senders; take then
// unregisters it from the Migrator.
func (c *sender) take(long bool) (m *engine.Migration, stay bool) {
	e := c.m.Engine
	e.Lock()
	defer e.Unlock()
	if len(c.queue) > 0 {
		m, c.queue = c.queue[0], c.queue[1:]
		return m, true
	}
	if long || len(c.m.senders) > couriersKept {
		delete(c.m.senders, c.address)
		return nil, false
	}
	return nil, true
}

func (c *sender) hangUp() {
	if c.conn != nil {
		c.stop()
		_ = c.conn.Close() // No request is in flight, so an error loses nothing.
		c.conn = nil
	}
	c.db = -1
}

// carry runs a migration to completion. If the connection turns out to be broken before any reply, it reconnects once,
// since the target may have closed an idle connection long ago.
func (c *sender) carry(m *engine.Migration) {
	t := attempt{c: c, m: m, timeout: time.Duration(m.Timeout) * time.Millisecond}
	err := t.send()
	if t.broken && !t.answered && !errors.Is(t.cause, os.ErrDeadlineExceeded) && !errors.Is(err, errConnecting) {
		c.hangUp()
		t = attempt{c: c, m: m, timeout: t.timeout}
		c.hold(m.Rewind)
		err = t.send()
	}
	if t.broken {
		if secured, ok := c.conn.(*tls.Conn); ok {
			_ = secured.NetConn().Close() // A TLS close_notify would wait five more seconds for a target that does not read.
		}
		c.hangUp()
	}
	c.hold(func() { m.End(err) })
}

// attempt is one try at running a migration.
type attempt struct {
	c        *sender
	m        *engine.Migration
	timeout  time.Duration
	compress bool
	// broken is set when the connection is no longer usable.
	broken bool
	// cause is the error that broke the connection.
	cause error
	// answered is set once the target has sent any reply.
	answered bool
	// refused is the first error, usually a reply of the target, which the client gets.
	refused error
}

// send delivers the migration's keys to the target, a batch at a time, until none is left or one fails.
func (t *attempt) send() error {
	if err := t.connect(); err != nil {
		return err
	}
	for first := true; ; first = false {
		var parcels []engine.Parcel
		for more := true; more; {
			t.c.hold(func() {
				parcels, more = t.m.Pack()
				t.compress = t.c.m.Config.Rdbcompression.On()
			})
		}
		if len(parcels) == 0 {
			break
		}
		arrived, err := t.deliver(parcels, first)
		t.c.hold(func() { t.m.Unpack(parcels) })
		if len(arrived) > 0 && !t.m.Copies {
			if unsafe := t.awaitReplicas(arrived); unsafe != nil {
				arrived, err = nil, unsafe
			}
		}
		if len(arrived) > 0 && !t.delete(arrived) {
			err = errReading
		}
		if err != nil {
			t.refuse(err) // An earlier error reply from the target takes precedence.
			break
		}
	}
	if t.refused != nil {
		t.c.db = -1
	}
	return t.refused
}

// delete deletes the keys that have arrived, once writes are not paused. It returns false if the server stops first.
func (t *attempt) delete(keys [][]byte) (done bool) {
	for {
		t.c.hold(func() {
			if done = !t.m.Paused(); done {
				t.m.Taken(keys)
			}
		})
		if done {
			return true
		}
		select {
		case <-time.After(pausePoll):
		case <-t.c.m.Context.Done():
			return false
		}
	}
}

func (t *attempt) connect() error {
	if t.c.conn != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(t.c.m.Context, t.timeout)
	defer cancel()
	var secured *tls.Config
	t.c.hold(func() { secured = t.c.m.Certificates() })
	conn, err := shell.Dial(ctx, t.c.address, "", secured)
	if err != nil {
		t.fail(err)
		// Valkey does not check the outcome of a plain connect, and learns of a refusal when it writes.
		if secured == nil && errors.Is(err, syscall.ECONNREFUSED) {
			return errWriting
		}
		return errConnecting
	}
	// Closing interrupts any read or write that the sender is blocked in.
	t.c.stop = context.AfterFunc(t.c.m.Context, func() { _ = conn.Close() })
	t.c.conn = conn
	t.c.in = bufio.NewReaderSize(conn, courierLine)
	t.c.db = -1
	return nil
}

func (t *attempt) fail(err error) { t.broken, t.cause = true, err }

// deliver sends parcels, and returns the keys that the target has accepted. It puts AUTH before the first parcels of an
// attempt, and SELECT wherever it is needed.
func (t *attempt) deliver(parcels []engine.Parcel, first bool) (arrived [][]byte, err error) {
	c := t.c
	w := resp.Writer{Buf: c.buf[:0]}
	opening := 0
	if first && t.m.Auth != nil {
		w.Command(t.m.Auth)
		opening++
	}
	if c.db != t.m.DB {
		w.Command([][]byte{[]byte("SELECT"), fmt.Append(nil, t.m.DB)})
		opening++
	}
	var payload []byte
	for i := range parcels {
		p := &parcels[i]
		payload = p.Payload.Append(payload[:0], t.compress)
		if t.restore(&w, p, payload) != nil {
			return nil, errWriting
		}
	}
	if c.buf = w.Buf; cap(c.buf) > courierKept {
		c.buf = nil
	}
	if err := t.write(w.Buf); err != nil {
		return nil, errWriting
	}
	var refusal error // If AUTH or SELECT fails, all parcels count as refused with that error.
	for range opening {
		line, err := t.read(t.timeout)
		if err != nil {
			return nil, errReading
		}
		if refusal == nil {
			refusal = refusedBy(line)
		}
	}
	for i := range parcels {
		line, err := t.read(t.timeout)
		if err != nil {
			return arrived, errReading
		}
		switch err := refusedBy(line); {
		case refusal != nil:
			t.refuse(refusal)
		case err != nil:
			t.refuse(err)
		default:
			arrived = append(arrived, parcels[i].Key)
		}
	}
	if refusal == nil {
		c.db = t.m.DB
	}
	return arrived, nil
}

// restore appends the RESTORE command for p to w. A long payload is not copied: w is flushed, and the payload is
// written directly.
func (t *attempt) restore(w *resp.Writer, p *engine.Parcel, payload []byte) error {
	name, args := "RESTORE", 4
	if t.m.Asking {
		name = "RESTORE-ASKING"
	}
	if t.m.Replaces {
		args++
	}
	w.Array(args)
	w.BulkString(name)
	w.Bulk(p.Key)
	w.Bulk(fmt.Append(nil, p.TTL))
	w.Buf = fmt.Appendf(w.Buf, "$%d\r\n", len(payload))
	if len(payload) > courierKept {
		if err := t.write(w.Buf); err != nil {
			return err
		}
		if err := t.write(payload); err != nil {
			return err
		}
		w.Buf, payload = w.Buf[:0], nil
	}
	w.Buf = append(append(w.Buf, payload...), "\r\n"...)
	if t.m.Replaces {
		w.BulkString("REPLACE")
	}
	return nil
}

// courierKept is the capacity, in bytes, of the largest buffer that is kept for reuse from one key to the next.
const courierKept = 1 << 20

func (t *attempt) refuse(err error) {
	if t.refused == nil {
		t.refused = err
	}
}

// refusedBy converts an error reply of the target into the error for the client. It returns nil for any other reply.
func refusedBy(line []byte) error {
	if len(line) == 0 || line[0] != '-' {
		return nil
	}
	return errTarget(line[1:])
}

func (t *attempt) write(p []byte) error {
	for len(p) > 0 {
		n := min(len(p), courierChunk)
		err := t.c.conn.SetWriteDeadline(time.Now().Add(t.timeout))
		if err == nil {
			_, err = t.c.conn.Write(p[:n])
		}
		if err != nil {
			t.fail(err)
			return err
		}
		p = p[n:]
	}
	return nil
}

// read returns the next reply line, which is valid until the next call. A line longer than courierLine breaks the
// connection.
func (t *attempt) read(within time.Duration) ([]byte, error) {
	err := t.c.conn.SetReadDeadline(time.Now().Add(within))
	var line []byte
	if err == nil {
		line, err = t.c.in.ReadSlice('\n')
	}
	if err != nil {
		t.fail(err)
		return nil, err
	}
	t.answered = true
	return trimLineEnd(line), nil
}

func trimLineEnd(line []byte) []byte {
	line = line[:len(line)-1]
	if n := len(line); n > 0 && line[n-1] == '\r' {
		line = line[:n-1]
	}
	return line
}
