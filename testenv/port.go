package testenv

import (
	"fmt"
	"net"
	"strconv"
	"testing"
)

// FreePort reserves a port of 127.0.0.1 for a minute, by leaving a connection to it in TIME_WAIT. The kernel then does
// not hand it out as an ephemeral port, but a server can still bind it by number. Without the reservation, two parallel
// tests could get the same port, and both talk to the server that binds it first.
func FreePort() (string, error) {
	port, err := ReservePort(0)
	return strconv.Itoa(port), err
}

// ReservePort is like FreePort for the given port, or for any port if port is 0. It fails if the port is in use.
func ReservePort(port int) (int, error) {
	l, err := net.Listen("tcp", "127.0.0.1:"+strconv.Itoa(port))
	if err == nil {
		defer l.Close()
		err = leaveInTimeWait(l)
	}
	if err != nil {
		return 0, fmt.Errorf("reserve a port: %w", err)
	}
	return l.Addr().(*net.TCPAddr).Port, nil
}

// Port is like FreePort, but fails the test on error.
func Port(t testing.TB) int {
	t.Helper()
	port, err := ReservePort(0)
	if err != nil {
		t.Fatalf("testenv: %v", err)
	}
	return port
}

func leaveInTimeWait(l net.Listener) error {
	dialed, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		return err
	}
	defer dialed.Close()
	accepted, err := l.Accept()
	if err != nil {
		return err
	}
	// The side that closes first is the one that enters TIME_WAIT.
	return accepted.Close()
}
