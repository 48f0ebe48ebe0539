package benchmark_test

import (
	"net"
	"strings"
	"testing"
)

// TestLoadThroughAProxyThatHangsUpOnConfig has a proxy that answers only PING.
func TestLoadThroughAProxyThatHangsUpOnConfig(t *testing.T) {
	proxy, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer proxy.Close()
	go func() { // It ends with the listener.
		for {
			conn, err := proxy.Accept()
			if err != nil {
				return
			}
			for request := make([]byte, 100); ; {
				if n, _ := conn.Read(request); !strings.Contains(string(request[:n]), "PING") {
					break
				}
				_, _ = conn.Write([]byte("+PONG\r\n")) // The load shows a failure.
			}
			conn.Close()
		}
	}()
	if out, err := load(t, proxy.Addr().String(), "-c", "1", "-n", "3", "PING"); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
