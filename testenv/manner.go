package testenv

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net"
	"time"
)

// Manner is a way of sending a batch of requests and of reading its replies. The outcome must be the same in each.
type Manner string

// The manners.
const (
	// Polite waits for each reply before it sends the next request.
	Polite Manner = "polite"
	// ByteByByte gives each byte a write of its own, except in the middle of a long request.
	ByteByByte Manner = "byte-by-byte"
	// HalfClose sends everything and then ends its side of the connection, as `nc -N` does.
	HalfClose Manner = "half-close"
	// ReadLast sends everything before it reads anything, as most libraries do with a pipeline.
	ReadLast Manner = "read-last"
	// SlowLink sends small pieces with pauses between them, and has a receive buffer for only a few replies.
	SlowLink Manner = "slow-link"
	// LargeValues is like HalfClose, but the caller begins the batch with the requests from [Ballast].
	LargeValues Manner = "large-values"
)

// Manners are all manners.
var Manners = []Manner{Polite, ByteByByte, HalfClose, ReadLast, SlowLink, LargeValues}

const (
	// tornEdgeBytes is how many bytes at each end of a request ByteByByte sends one at a time.
	tornEdgeBytes = 64
	// SlowLink sends slowPieceBytes every slowPause, and sets its socket's receive buffer to slowRoomBytes.
	slowPieceBytes = 257
	slowPause      = time.Millisecond
	slowRoomBytes  = 32 << 10
)

// EndsConnection reports whether an exchange in this manner is the last one of its connection.
func (m Manner) EndsConnection() bool { return m == HalfClose || m == LargeValues }

// Exchange sends requests, and reads one reply or push for each, waiting up to limit per reply. On error it returns the
// replies received so far, and the caller must close the connection.
func (m Manner) Exchange(c *Client, limit time.Duration, requests ...[]byte) (replies []any, err error) {
	if m == Polite {
		return c.takeTurns(limit, requests)
	}
	if m == ByteByByte || m == SlowLink {
		sent := make(chan error, 1)
		// The goroutine ends after its last write, or when the connection closes.
		go func() { sent <- m.trickle(c, requests) }()
		if replies, err = c.readMany(limit, len(requests)); err != nil {
			return replies, err
		}
		return replies, <-sent
	}
	if err := c.Send(bytes.Join(requests, nil)); err != nil {
		return nil, fmt.Errorf("send the batch: %w", err)
	}
	if m.EndsConnection() {
		if err := c.CloseWrite(); err != nil {
			return nil, err
		}
	}
	return c.readMany(limit, len(requests))
}

// CloseWrite ends the client's side of the connection. Replies can still be read.
func (c *Client) CloseWrite() error {
	if conn, ok := c.conn.(interface{ CloseWrite() error }); ok {
		return conn.CloseWrite()
	}
	return errors.New("testenv: the connection cannot be half closed")
}

func (c *Client) takeTurns(limit time.Duration, requests [][]byte) (replies []any, err error) {
	for _, request := range requests {
		if err := c.Send(request); err != nil {
			return replies, err
		}
		reply, err := c.ReadWithin(limit)
		if err != nil {
			return replies, err
		}
		replies = append(replies, reply)
	}
	return replies, nil
}

func (c *Client) readMany(limit time.Duration, n int) (replies []any, err error) {
	for i := range n {
		reply, err := c.ReadWithin(limit)
		if err != nil {
			return replies, fmt.Errorf("reply %d of %d: %w", i+1, n, err)
		}
		replies = append(replies, reply)
	}
	return replies, nil
}

// trickle sends requests in small pieces, as ByteByByte or SlowLink requires.
func (m Manner) trickle(c *Client, requests [][]byte) error {
	if m == SlowLink {
		return c.sendSlowly(bytes.Join(requests, nil))
	}
	for _, request := range requests {
		for at := 0; at < len(request); {
			n := 1
			if at == tornEdgeBytes {
				n = max(len(request)-2*tornEdgeBytes, 1)
			}
			if err := c.Send(request[at : at+n]); err != nil {
				return err
			}
			at += n
		}
	}
	return nil
}

func (c *Client) sendSlowly(stream []byte) error {
	socket := c.conn
	if secured, ok := socket.(interface{ NetConn() net.Conn }); ok {
		socket = secured.NetConn()
	}
	if tcp, ok := socket.(*net.TCPConn); ok {
		if err := tcp.SetReadBuffer(slowRoomBytes); err != nil {
			return err
		}
	}
	pace := time.NewTicker(slowPause)
	defer pace.Stop()
	for ; len(stream) > slowPieceBytes; stream = stream[slowPieceBytes:] {
		if err := c.Send(stream[:slowPieceBytes]); err != nil {
			return err
		}
		<-pace.C
	}
	return c.Send(stream)
}

// ballastFields is the number of fields in Ballast's hash, enough that a server runs its RESTORE in time slices.
const ballastFields = 2000

// Ballast returns requests that make their client wait while the server works in time slices (RESTORE, DUMP and DEL of
// a large hash), and that leave the data unchanged. It builds the hash on c's server under key, which nothing else may
// use.
func Ballast(c *Client, key string) (requests [][]byte, err error) {
	fill := []any{"HSET", key}
	for i := range ballastFields {
		fill = append(fill, i, fmt.Sprintf("%x", uint64(i+1)*0x9e3779b97f4a7c15))
	}
	_, filled := c.Ask(Patience, fill...)
	payload, dumped := c.Ask(Patience, "DUMP", key)
	_, deleted := c.Ask(Patience, "DEL", key)
	if err := cmp.Or(filled, dumped, deleted); err != nil {
		return nil, fmt.Errorf("testenv: build the ballast: %w", err)
	}
	return [][]byte{
		AppendCommand(nil, "RESTORE", key, 0, payload, "REPLACE"),
		AppendCommand(nil, "DUMP", key),
		AppendCommand(nil, "DEL", key),
	}, nil
}
