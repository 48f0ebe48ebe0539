package container

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestCommand(t *testing.T) {
	for _, tt := range []struct{ args, want string }{
		{"", "valkey-server --hz 5"},
		{"--port 7000", "valkey-server --port 7000 --hz 5"},
		{"a.conf --sentinel", "valkey-server a.conf --sentinel --hz 5"},
		{"/usr/local/bin/redis-server", "/usr/local/bin/redis-server --hz 5"},
		{"redis-sentinel s.conf", "redis-sentinel s.conf --hz 5"},
		{"--version", "valkey-server --version"},
		{"valkey-cli -h x", "valkey-cli -h x"},
	} {
		got := strings.Join(command(strings.Fields(tt.args), []string{"--hz", "5"}), " ")
		if got != tt.want {
			t.Errorf("%q becomes %q, want %q", tt.args, got, tt.want)
		}
	}
}

// TestWritable uses missing write permission to stand in for a read-only file system: both refuse the open.
func TestWritable(t *testing.T) {
	if os.Getuid() == 0 {
		t.Skip("root may write everywhere; the test of the image covers this")
	}
	dir := t.TempDir()
	config := filepath.Join(t.TempDir(), "s.conf")
	if err := os.WriteFile(config, []byte("port 1\n"), 0o400); err != nil {
		t.Fatal(err)
	}
	own, err := writable(config, dir)
	if err != nil || own != filepath.Join(dir, "s.conf") {
		t.Fatal(own, err)
	}
	if err := os.WriteFile(own, []byte("port 2\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := writable(config, dir); err != nil {
		t.Fatal(err)
	}
	if text, _ := os.ReadFile(own); string(text) != "port 2\n" {
		t.Errorf("what the sentinel wrote became %q", text)
	}
}

func TestListenersAreFound(t *testing.T) {
	for network, address := range map[string]string{"tcp": "127.0.0.1:0", "unix": filepath.Join(t.TempDir(), "s")} {
		l, err := net.Listen(network, address)
		if err != nil {
			t.Fatal(err)
		}
		if found := listeners(); len(found) != 1 || found[0].String() != l.Addr().String() {
			t.Errorf("found %v, want %v", found, l.Addr())
		}
		l.Close()
	}
}

func TestHealthy(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() {
		for answer := range strings.SplitSeq("-NOAUTH\r\n||", "|") {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			_, _ = conn.Read(make([]byte, 16))
			_, _ = conn.Write([]byte(answer))
			_ = conn.Close()
		}
	}()
	if err := probe(l.Addr()); err != nil {
		t.Error("a server that wants a password is ill:", err)
	}
	if err := probe(l.Addr()); err == nil {
		t.Error("a server that hangs up is healthy")
	}
}
