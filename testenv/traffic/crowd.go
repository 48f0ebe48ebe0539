package traffic

import (
	"fmt"
	"net"

	"valkey/testenv"
)

// Crowd is connections that have been served once and then lie idle, as in an application's pools. It must be used by
// one goroutine at a time.
type Crowd struct {
	Dialer   testenv.Dialer
	Password string

	// idle has the bare sockets, since thousands of clients' buffers would be large.
	idle []net.Conn
}

// Grow connects to addr until the crowd has size connections. It stops at the first that is not served.
func (c *Crowd) Grow(addr string, size int) error {
	for len(c.idle) < size {
		if err := c.add(addr); err != nil {
			return fmt.Errorf("%d of %d connections are served: %w", len(c.idle), size, err)
		}
	}
	return nil
}

func (c *Crowd) add(addr string) error {
	conn, err := c.Dialer.Connect(addr, testenv.Patience)
	if err != nil {
		return err
	}
	if _, err := Exchange(conn, testenv.Patience, []any{"AUTH", c.Password}, []any{"PING"}); err != nil {
		conn.Close()
		return err
	}
	c.idle = append(c.idle, conn.Conn())
	return nil
}

// Check uses every connection once, and returns an error for the first that is no longer served.
func (c *Crowd) Check() error {
	for i, socket := range c.idle {
		if _, err := testenv.NewClient(socket).Ask(testenv.Patience, "PING"); err != nil {
			return fmt.Errorf("connection %d of %d: %w", i+1, len(c.idle), err)
		}
	}
	return nil
}

// Close ends all connections. The crowd may then grow again.
func (c *Crowd) Close() {
	for _, socket := range c.idle {
		socket.Close()
	}
	c.idle = nil
}
