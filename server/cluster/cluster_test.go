package cluster

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"testing"

	"valkey/configs"
	"valkey/internal/sockets"
	"valkey/internal/vfs"
	"valkey/server/cluster/core"
	"valkey/server/cluster/wire"
	"valkey/server/repl"
)

func TestPacketsAreReadUpToTheLimit(t *testing.T) {
	ping := wire.Encode(&wire.Message{Type: wire.Ping})
	for length, want := range map[int]error{
		len(ping) - 1: errFraming, len(ping): nil, packetBytesMax: nil, packetBytesMax + 1: errFraming,
	} {
		stream := append(bytes.Clone(ping), make([]byte, packetBytesMax)...)
		binary.BigEndian.PutUint32(stream[4:], uint32(length))
		packet, err := readPacket(bufio.NewReader(bytes.NewReader(stream)))
		if !errors.Is(err, want) || err == nil && len(packet) != length {
			t.Errorf("%d bytes: read %d, %v", length, len(packet), err)
		}
	}
	if _, err := readPacket(bufio.NewReader(strings.NewReader("GET / HTTP/1.1\r\n"))); !errors.Is(err, errFraming) {
		t.Errorf("another protocol: %v", err)
	}
}

// TestPacketsKeepTheirOrder fills a socket, so that some packets are written directly, some partly, and some by the
// writer goroutine.
func TestPacketsKeepTheirOrder(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	near, err1 := net.Dial("tcp", ln.Addr().String())
	far, err2 := ln.Accept()
	if err := errors.Join(err1, err2); err != nil {
		t.Fatal(err)
	}
	defer near.Close()
	defer far.Close()
	n := &Node{Options: Options{Config: new(configs.Config)}, links: map[core.LinkID]*link{}, linked: t.Context()}
	l, conn := n.newLink(1), sockets.Quiet(near).(*sockets.QuietConn)
	l.plain.Store(conn)
	var want []byte
	send := func(packets int) {
		for i := range packets {
			packet := bytes.Repeat([]byte{byte(i)}, 1+i*37%linkBufferBytes)
			want = append(want, packet...)
			n.perform([]core.Action{core.Send{Link: l.id, Packet: packet}})
		}
	}
	send(1)
	if l.queuedBytes.Load() != 0 {
		t.Error("a lone packet waits for the writer")
	}
	send(3000)
	if l.queuedBytes.Load() == 0 {
		t.Fatal("the socket has taken everything")
	}
	go l.write(conn) // The goroutine ends with the test.
	send(100)
	got := make([]byte, len(want))
	if _, err := io.ReadFull(far, got); err != nil || !bytes.Equal(got, want) {
		t.Errorf("other bytes have come: %v", err)
	}
}

func TestTheNodesFileHasOneOwnerAndNeverGoesBack(t *testing.T) {
	var c configs.Config
	c.Dir, c.ClusterConfigFile = t.TempDir(), "nodes.conf"
	var first, second nodesFile
	if stored, err := first.open(vfs.OS{}, &c); stored != nil || err != nil {
		t.Fatal(stored, err)
	}
	if _, err := second.open(vfs.OS{}, &c); err == nil || !strings.Contains(err.Error(), "another process has locked") {
		t.Errorf("a second owner: %v", err)
	}
	for _, save := range []core.Save{{Serial: 2, Text: []byte("later")}, {Serial: 1, Text: []byte("earlier")}} {
		if err := first.write(save); err != nil {
			t.Fatal(err)
		}
	}
	first.close()
	if _, err := second.open(vfs.OS{}, &c); err == nil || !strings.Contains(err.Error(), "nodes.conf: line 1: ") {
		t.Errorf("a damaged file: %v", err)
	}
	if text, err := os.ReadFile(first.path()); string(text) != "later" {
		t.Errorf("the file holds %q, %v", text, err)
	}
}

// A replica ranks in elections by its offset, which must not outlast the data that it has dropped for a full sync.
func TestAnEmptiedReplicaHasNoOffset(t *testing.T) {
	h := repl.New(repl.NoID, 1<<20)
	h.Adopt(strings.Repeat("a", len(repl.NoID)), 1000, 0)
	if got := announcedOffset(h, true); got != 1000 {
		t.Errorf("a replica with its data announces %d", got)
	}
	h.Stop()
	if got := announcedOffset(h, true); got != 0 {
		t.Errorf("a replica without its data announces %d", got)
	}
	if got := announcedOffset(h, false); got != 1000 {
		t.Errorf("a primary without a backlog announces %d", got)
	}
}
