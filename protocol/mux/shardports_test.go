package mux_test

import (
	"errors"
	"fmt"
	"maps"
	"testing"

	"valkey/internal/golden"
	"valkey/protocol/mux"
)

func shardPorts(count int) mux.ShardPorts {
	ports := mux.ShardPorts{}
	for i := range count {
		ports[fmt.Sprintf("s%039d", i)] = uint16(6400 + i)
	}
	return ports
}

// readShardPorts feeds the bytes one by one, and returns the lists that they complete.
func readShardPorts(b []byte) (lists []mux.ShardPorts, err error) {
	var frames mux.Decoder
	var reader mux.ShardPortsReader
	for i := 0; i < len(b) && err == nil; i++ {
		var f *mux.Frame
		var list mux.ShardPorts
		if f, _, err = frames.Next(b[i : i+1]); f != nil {
			list, err = reader.Take(f)
		}
		if list != nil {
			lists = append(lists, list)
		}
	}
	return lists, err
}

func TestListOfShardPortsReplacesTheLast(t *testing.T) {
	golden.Check(t, "mux/shard-ports", 1, mux.AppendShardPorts(nil, shardPorts(2)))
	most, fewer := shardPorts(mux.ShardPortsMax), shardPorts(1)
	lists, err := readShardPorts(mux.AppendShardPorts(mux.AppendShardPorts(nil, most), fewer))
	if err != nil || len(lists) != 2 || !maps.Equal(lists[0], most) || !maps.Equal(lists[1], fewer) {
		t.Errorf("%d lists are read: %v", len(lists), err)
	}
}

func TestListOfShardPortsIsBounded(t *testing.T) {
	tooMany := mux.AppendShardPorts(nil, shardPorts(mux.ShardPortsMax+1))
	if _, err := readShardPorts(tooMany); !errors.Is(err, mux.ErrFrame) {
		t.Error(err)
	}
}
