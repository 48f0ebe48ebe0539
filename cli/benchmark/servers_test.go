package benchmark_test

import (
	"net"
	"strings"
	"testing"
)

// TestLoadThroughAProxyThatHangsUpOnConfig runs the benchmark through a proxy that answers only PING.
func TestLoadThroughAProxyThatHangsUpOnConfig(t *testing.T) {
	proxy, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer proxy.Close()
	go func() { // The goroutine ends when the listener is closed.
		for {
			conn, err := proxy.Accept()
			if err != nil {
				return
			}
			for request := make([]byte, 100); ; {
				if n, _ := conn.Read(request); !strings.Contains(string(request[:n]), "PING") {
					break
				}
				_, _ = conn.Write([]byte("+PONG\r\n")) // A failed write makes the benchmark fail.
			}
			conn.Close()
		}
	}()
	if out, err := load(t, proxy.Addr().String(), "-c", "1", "-n", "3", "PING"); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
