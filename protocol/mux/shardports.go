package mux

import (
	"encoding/binary"
	"maps"
	"slices"
)

// ShardPortsMax limits the ports that a front port may tell.
const ShardPortsMax = 1024

// The body of a KindShardPort frame is a shard's ID, its port, and a byte that is 1 in the last frame of a list.
const (
	shardIDBytes   = 40
	shardPortBytes = shardIDBytes + 2 + 1
)

// ShardPorts has the port on which a front port serves each shard of a cluster, by the shard's ID. It lacks the shards
// whose port is not open. It is never changed once it has been handed on.
type ShardPorts map[string]uint16

// ShardPorts replaces the list that the server has for this link, unless ports is empty. The server must have announced
// that it knows KindShardPort.
func (o *Outbox) ShardPorts(ports ShardPorts) { o.buf = AppendShardPorts(o.buf, ports) }

// AppendShardPorts is Outbox.ShardPorts for frames that are to go ahead of the outbox.
func AppendShardPorts(b []byte, ports ShardPorts) []byte {
	for i, shard := range slices.Sorted(maps.Keys(ports)) {
		var body [shardPortBytes]byte
		copy(body[:shardIDBytes], shard)
		binary.BigEndian.PutUint16(body[shardIDBytes:], ports[shard])
		if i == len(ports)-1 {
			body[shardPortBytes-1] = 1
		}
		b = append(appendHeader(b, KindShardPort, 0, shardPortBytes), body[:]...)
	}
	return b
}

// ShardPortsReader collects frames of KindShardPort. The zero value is ready for use.
type ShardPortsReader struct{ pending ShardPorts }

// Take returns the list that f completes, or nil if more frames follow.
func (r *ShardPortsReader) Take(f *Frame) (ShardPorts, error) {
	if len(r.pending) == ShardPortsMax {
		return nil, ErrFrame
	}
	if r.pending == nil {
		r.pending = ShardPorts{}
	}
	r.pending[string(f.Bytes[:shardIDBytes])] = binary.BigEndian.Uint16(f.Bytes[shardIDBytes:])
	if f.Bytes[shardPortBytes-1] == 0 {
		return nil, nil
	}
	ports := r.pending
	r.pending = nil
	return ports, nil
}
