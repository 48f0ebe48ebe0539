//go:build e2e

package e2e

import (
	"bytes"
	"crypto/tls"
	"net"
	"strings"
	"syscall"
	"testing"

	"valkey/testenv"
)

// TestDumpOverTLSKeepsItsEnd fetches dumps through a narrow connection, so that some end while the socket is full.
func TestDumpOverTLSKeepsItsEnd(t *testing.T) {
	t.Parallel()
	s := startSecured(t, "--repl-diskless-sync-delay", "0", "--rdbcompression", "no")
	narrow := &net.Dialer{Control: func(_, _ string, raw syscall.RawConn) error {
		return raw.Control(func(fd uintptr) { // Small segments keep the server's socket buffer small too.
			must(t, syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, syscall.TCP_MAXSEG, 536))
			must(t, syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_RCVBUF, 4096))
		})
	}}
	for size := 10_000; size < 200_000; size += 20_000 {
		s.admin.Do("SET", "k", strings.Repeat("v", size))
		conn, err := tls.DialWithDialer(narrow, "tcp", s.addr,
			&tls.Config{RootCAs: s.Pool, Certificates: []tls.Certificate{s.me}})
		must(t, err)
		c := testenv.NewClient(conn)
		_, err = c.Call("REPLCONF", "capa", "eof", "rdb-only", 1)
		must(t, err)
		must(t, c.Send(testenv.AppendCommand(nil, "SYNC")))
		data, err := c.ReadAll()
		c.Close()
		_, rest, found := bytes.Cut(data, []byte("$EOF:"))
		mark, dump, _ := bytes.Cut(rest, []byte("\r\n"))
		if err != nil || !found || !bytes.HasSuffix(dump, mark) {
			t.Errorf("a dump of %d bytes ends after %d: %v", size, len(dump), err)
		}
	}
}
