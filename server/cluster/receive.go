package cluster

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"

	"valkey/server/cluster/core"
	"valkey/server/cluster/wire"
)

// batch holds messages that arrived together on a link, and are handled in one hold of the engine lock.
type batch struct {
	received []core.Received
	// messages is the storage that the entries of received point into.
	messages [batchMax]wire.Message
}

// batches is a pool shared by all links, since only a few of them receive at any time.
var batches = sync.Pool{New: func() any { return new(batch) }}

// receiveBatch waits for a packet, also reads the complete packets already buffered, and hands them all to the
// cluster's state machine (package core).
func (n *Node) receiveBatch(l *link, conn net.Conn, r *bufio.Reader) error {
	packet, err := readPacket(r)
	if err != nil {
		return err
	}
	b := batches.Get().(*batch)
	for {
		m := &b.messages[len(b.received)]
		invalid := m.Decode(packet)
		if invalid != nil {
			_, m.Type, _ = wire.Length([wire.PrefixLength]byte(packet)) // readPacket has already validated the prefix.
			n.complainOf(conn, "Dropping an invalid "+m.Type.String()+" packet", invalid)
		}
		b.received = append(b.received, core.Received{Link: l.id, Message: m, Bytes: len(packet), Dropped: invalid != nil})
		if len(b.received) == batchMax || !hasPacket(r) {
			break
		}
		// The packet is buffered, so this cannot fail or refill r, and the earlier packets stay valid.
		packet, _ = readPacket(r)
	}
	n.locked(func() { n.receive(b.received) })
	for _, received := range b.received {
		// These may be large, so the pool must not keep them alive.
		received.Message.Channel, received.Message.Payload = nil, nil
	}
	b.received = b.received[:0]
	batches.Put(b)
	return nil
}

// hasPacket reports whether a whole packet is buffered.
func hasPacket(r *bufio.Reader) bool {
	if r.Buffered() < wire.PrefixLength {
		return false
	}
	length, err := peekLength(r)
	return err == nil && length <= r.Buffered()
}

var errFraming = errors.New("the bytes are no packet of the bus")

func peekLength(r *bufio.Reader) (int, error) {
	prefix, err := r.Peek(wire.PrefixLength)
	if err != nil {
		return 0, err
	}
	length, kind, err := wire.Length([wire.PrefixLength]byte(prefix))
	if err != nil {
		return 0, fmt.Errorf("%w: %w", errFraming, err)
	}
	limit := packetBytesMax
	if kind == wire.Publish || kind == wire.PublishShard || kind == wire.Module {
		limit += publishedBytesMax
	}
	if length > limit {
		return 0, fmt.Errorf("%w: %d bytes are more than the limit of %d", errFraming, length, limit)
	}
	return length, nil
}

// readPacket returns a packet that is valid until r's buffer is refilled. For a packet larger than that buffer, it
// allocates as the bytes arrive rather than trusting the declared length.
func readPacket(r *bufio.Reader) ([]byte, error) {
	length, err := peekLength(r)
	if err != nil {
		return nil, err
	}
	if length <= r.Size() {
		packet, err := r.Peek(length)
		_, _ = r.Discard(len(packet)) // Discarding buffered bytes cannot fail.
		return packet, err
	}
	packet := bytes.NewBuffer(make([]byte, 0, r.Size()+bytes.MinRead))
	_, err = io.CopyN(packet, r, int64(length))
	return packet.Bytes(), err
}

func (n *Node) receive(batch []core.Received) {
	for _, r := range batch {
		filtered := n.faults.DropType == dropAll || n.faults.DropType == int(r.Message.Type)
		r.Dropped = r.Dropped || filtered
		n.step(r)
		if filtered && n.faults.CloseOnDrop {
			n.Log.Warn().Stringer("type", r.Message.Type).Msg("DEBUG has dropped a packet, and closes its link")
			n.step(core.Closed{Link: r.Link})
		}
	}
}
