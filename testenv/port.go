package testenv

import (
	"fmt"
	"net"
	"strconv"
	"testing"
)

// FreePort reserves a port of 127.0.0.1 for a minute, by leaving a connection to it in TIME_WAIT. The kernel then picks
// the port for nobody else, while a server can still ask for it by number. Without that, two parallel tests may get one
// port, and both talk to the server that binds it first.
func FreePort() (string, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", fmt.Errorf("find a free port: %w", err)
	}
	defer l.Close()
	if err := leaveInTimeWait(l); err != nil {
		return "", fmt.Errorf("reserve a port: %w", err)
	}
	return strconv.Itoa(l.Addr().(*net.TCPAddr).Port), nil
}

// Port is FreePort for a test.
func Port(t testing.TB) int {
	t.Helper()
	text, err := FreePort()
	if err != nil {
		t.Fatalf("testenv: %v", err)
	}
	port, _ := strconv.Atoi(text) // FreePort has printed it.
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
	// The end that closes first is the one that waits.
	return accepted.Close()
}
