package netloop

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"

	"golang.org/x/sys/unix"
)

// Bridge serves a stream as a new connection that has the addresses of origin. It is the way back for a connection that
// was detached to put a protocol such as TLS around it. The handler's Open finds state in Conn.State.
//
// The bytes are copied through a socket pair, so this is for few connections. Bridge returns when either side has
// closed or ctx has ended, and has then closed stream.
func (s *Server) Bridge(ctx context.Context, origin *Conn, stream net.Conn, state any) error {
	defer stream.Close()
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("bridge: %w", err)
	}
	near := os.NewFile(uintptr(pair[0]), "bridge") // which polls it, since it does not block
	c := &Conn{
		fd: int32(pair[1]), bufferPos: -1, loop: s.Loops()[0], State: state,
		remote: origin.remote, local: origin.local, unix: origin.unix,
	}
	c.limits.Store(s.limits)
	c.loop.inbox.adopt(c)

	end := func() { _, _ = near.Close(), stream.Close() } // which ends both copies
	defer context.AfterFunc(ctx, end)()
	replied := make(chan struct{})
	go func() { // ends with either side, and is waited for
		defer close(replied)
		_, _ = io.Copy(stream, near) // an error is the end of the connection, like EOF
		end()
	}()
	_, _ = io.Copy(near, stream)
	end()
	<-replied
	return nil
}
