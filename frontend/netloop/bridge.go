package netloop

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"

	"golang.org/x/sys/unix"
)

// Bridge serves stream as a new connection with the addresses of origin. It brings a connection back to a loop after it
// was detached to be wrapped in a protocol such as TLS. The handler's Open finds state in Conn.State.
//
// The bytes are copied through a socket pair, so this suits only a few connections. Bridge closes stream and returns
// when either side has closed or ctx has ended.
func (s *Server) Bridge(ctx context.Context, origin *Conn, stream net.Conn, state any) error {
	defer stream.Close()
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("bridge: %w", err)
	}
	near := os.NewFile(uintptr(pair[0]), "bridge") // non-blocking, so the runtime's poller handles it
	c := &Conn{
		fd: int32(pair[1]), bufferPos: -1, loop: s.Loops()[0], State: state,
		remote: origin.remote, local: origin.local, unix: origin.unix,
	}
	c.limits.Store(s.limits)
	c.loop.inbox.adopt(c)

	end := func() { _, _ = near.Close(), stream.Close() } // Closing both sides ends both io.Copy calls.
	defer context.AfterFunc(ctx, end)()
	replied := make(chan struct{})
	go func() { // ends when either side closes; Bridge waits for it
		defer close(replied)
		_, _ = io.Copy(stream, near) // an error is the end of the connection, like EOF
		end()
	}()
	_, _ = io.Copy(near, stream)
	end()
	<-replied
	return nil
}
