package link

import (
	"bufio"
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
)

var errSeal = errors.New("a frame was not sealed by the peer")

// Seal is what the two ends of a proven connection share: a key for each direction. A third one that only passed the
// proofs on has neither.
type Seal struct{ out, in []byte }

// Conn seals a connection: nobody between its ends can read, change, repeat or leave out what goes over it.
func (s *Seal) Conn(conn net.Conn) net.Conn {
	return &sealed{Conn: conn, r: bufio.NewReader(conn), out: newAEAD(s.out), in: newAEAD(s.in)}
}

func newAEAD(key []byte) cipher.AEAD {
	block, err := aes.NewCipher(key)
	if err != nil {
		panic("BUG: " + err.Error()) // an HMAC's length is a key's
	}
	aead, err := cipher.NewGCM(block)
	if err != nil {
		panic("BUG: " + err.Error())
	}
	return aead
}

// sealed is a connection of records: length 4 | AES-GCM. A record's nonce is its number, as no key is used twice. One
// goroutine may write while another one reads.
type sealed struct {
	net.Conn
	out, in   cipher.AEAD
	sent, got uint64

	record []byte // what is written
	r      *bufio.Reader
	buf    []byte // the last record that came
	left   []byte // of it, what was not read yet
}

func nonceOf(number uint64) []byte {
	return binary.LittleEndian.AppendUint64(make([]byte, 4, 12), number)
}

// Write sends all of b, or the connection is of no use any more.
func (c *sealed) Write(b []byte) (n int, err error) {
	for n < len(b) {
		part := b[n:min(len(b), n+recordMax)]
		c.record = binary.LittleEndian.AppendUint32(c.record[:0], uint32(len(part)+c.out.Overhead()))
		c.record = c.out.Seal(c.record, nonceOf(c.sent), part, nil)
		c.sent++
		if _, err := c.Conn.Write(c.record); err != nil {
			return n, err
		}
		n += len(part)
	}
	return n, nil
}

// Read gives what is left of a record, or waits for the next one.
func (c *sealed) Read(b []byte) (int, error) {
	for len(c.left) == 0 && len(b) > 0 {
		if err := c.next(); err != nil {
			return 0, err
		}
	}
	n := copy(b, c.left)
	c.left = c.left[n:]
	return n, nil
}

func (c *sealed) next() error {
	var head [4]byte
	if _, err := io.ReadFull(c.r, head[:]); err != nil {
		return err
	}
	n := int(binary.LittleEndian.Uint32(head[:]))
	if n > recordMax+c.in.Overhead() {
		return fmt.Errorf("%w: %d bytes announced", errSeal, n)
	}
	if cap(c.buf) < n {
		c.buf = make([]byte, n)
	}
	c.buf = c.buf[:n]
	if _, err := io.ReadFull(c.r, c.buf); err != nil {
		return err
	}
	plain, err := c.in.Open(c.buf[:0], nonceOf(c.got), c.buf, nil)
	if err != nil {
		return errSeal
	}
	c.got++
	c.left = plain
	return nil
}
