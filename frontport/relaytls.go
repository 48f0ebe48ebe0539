package frontport

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"

	"golang.org/x/sys/unix"
)

// encrypt relays a client of the Unix socket, which speaks no TLS, to a server that does. The relay gets one end of a
// socket pair in place of the client, and so watches and drains this connection like any other:
//
//	client ──▶ encrypt ──▶ socket pair ──▶ relay ──▶ server
//
// It returns when the connection has ended. After an error, the client is untouched and still counted.
func (r *relay) encrypt(client, server net.Conn, c *end) error {
	via := c.via
	c.isStandIn = true
	near, far, err := socketPair()
	if err != nil {
		return errors.Join(err, server.Close())
	}
	defer near.Close()
	if err := r.adopt(far, server, c); err != nil {
		return errors.Join(err, far.Close())
	}
	ctx, cancel := context.WithTimeout(via.ctx, r.port.timeouts().Wait)
	defer cancel()
	encrypted := tls.Client(near, r.port.follower.tls.Load())
	if err := encrypted.HandshakeContext(ctx); err != nil {
		return fmt.Errorf("TLS handshake with the primary: %w", err)
	}
	defer r.port.stats.clients.Add(-1)
	defer client.Close()
	defer context.AfterFunc(via.ctx, func() { _ = client.Close() })() // The client may have stopped reading.

	// An error in either direction only ends it. The goroutine ends when client and near are closed.
	r.port.running.Go(func() {
		_, _ = io.Copy(encrypted, client)
		_, _ = encrypted.CloseWrite(), near.(halfCloser).CloseWrite()
	})
	_, _ = io.Copy(client, encrypted)
	return nil
}

// isTLSAlert reports whether b has only alerts, such as those that a client sends as it leaves. TLS 1.3 hides a
// record's type, so there the length has to tell. An alert has two bytes, and no request is as short. Java pads each
// record by 16 bytes, which makes its alerts as long as another client's FLUSHALL.
func isTLSAlert(b []byte) bool {
	const (
		alert       = "\x15\x03"
		hiddenAlert = "\x17\x03\x03\x00\x13"
		paddedAlert = "\x17\x03\x03\x00\x23"
		headerBytes = len(hiddenAlert)
	)
	for bytes.HasPrefix(b, []byte(hiddenAlert)) || bytes.HasPrefix(b, []byte(paddedAlert)) {
		recordBytes := headerBytes + int(b[headerBytes-1])
		if len(b) <= recordBytes {
			return len(b) == recordBytes
		}
		b = b[recordBytes:]
	}
	return bytes.HasPrefix(b, []byte(alert))
}

func socketPair() (near, far net.Conn, err error) {
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, nil, os.NewSyscallError("socketpair", err)
	}
	if near, err = connOf(fds[0]); err != nil {
		return nil, nil, errors.Join(err, unix.Close(fds[1]))
	}
	if far, err = connOf(fds[1]); err != nil {
		return nil, nil, errors.Join(err, near.Close())
	}
	return near, far, nil
}
