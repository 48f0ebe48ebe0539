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

// Seal holds a connection's encryption keys, one for each direction, after a login with the older password proof
// ([LegacyProof]). A man in the middle that only relayed the proofs has neither key.
type Seal struct{ out, in []byte }

// Conn wraps conn with authenticated encryption, so that a third party cannot read, change, replay or drop its data.
func (s *Seal) Conn(conn net.Conn) net.Conn {
	return &sealed{Conn: conn, r: bufio.NewReader(conn), out: newAEAD(s.out), in: newAEAD(s.in)}
}

func newAEAD(key []byte) cipher.AEAD {
	block, err := aes.NewCipher(key)
	if err != nil {
		panic("BUG: " + err.Error()) // An HMAC-SHA256 is always a valid AES key.
	}
	aead, err := cipher.NewGCM(block)
	if err != nil {
		panic("BUG: " + err.Error())
	}
	return aead
}

// sealed is an encrypted connection. Each record is a 4-byte length followed by AES-GCM ciphertext. A record's nonce is
// its sequence number, which is safe because no key is used twice. One goroutine may write while another reads.
type sealed struct {
	net.Conn
	out, in   cipher.AEAD
	sent, got uint64

	// record is the buffer for the record being written.
	record []byte
	r      *bufio.Reader
	// buf holds the last record received.
	buf []byte
	// left is the plaintext in buf that has not been read yet.
	left []byte
}

func nonceOf(number uint64) []byte {
	return binary.LittleEndian.AppendUint64(make([]byte, 4, 12), number)
}

// Write sends all of b. After an error the connection is unusable.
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

// Read returns the rest of the current record, or waits for the next one.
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
