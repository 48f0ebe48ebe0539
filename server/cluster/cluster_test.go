package cluster

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"os"
	"strings"
	"testing"

	"valkey/configs"
	"valkey/internal/vfs"
	"valkey/server/cluster/core"
	"valkey/server/cluster/wire"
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

func TestTheNodesFileHasOneOwnerAndNeverGoesBack(t *testing.T) {
	var c configs.Config
	c.Dir, c.ClusterConfigFile = t.TempDir(), "nodes.conf"
	var first, second nodesFile
	if stored, err := first.open(vfs.OS{}, &c); stored != nil || err != nil {
		t.Fatal(stored, err)
	}
	if _, err := second.open(vfs.OS{}, &c); err == nil || !strings.Contains(err.Error(), "already used") {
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
