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

// batch is messages that have come together, and take the engine lock together.
type batch struct {
	received []core.Received
	messages [batchMax]wire.Message // that they point to
}

// batches are shared by the links, of which few receive at a time.
var batches = sync.Pool{New: func() any { return new(batch) }}

// receiveBatch waits for a packet, reads on while whole ones are buffered, and hands them to the rules.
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
			_, m.Type, _ = wire.Length([wire.PrefixLength]byte(packet)) // as readPacket has
			n.complainOf(conn, "Dropping an invalid "+m.Type.String()+" packet", invalid)
		}
		b.received = append(b.received, core.Received{Link: l.id, Message: m, Bytes: len(packet), Dropped: invalid != nil})
		if len(b.received) == batchMax || !hasPacket(r) {
			break
		}
		packet, _ = readPacket(r) // which only slices the buffer, so the packets before it stay valid
	}
	n.locked(func() { n.receive(b.received) })
	for _, received := range b.received {
		received.Message.Channel, received.Message.Payload = nil, nil // may be long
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

// readPacket returns a packet that is good until r is filled again. For a long one it takes memory as the bytes come,
// not as the length promises.
func readPacket(r *bufio.Reader) ([]byte, error) {
	length, err := peekLength(r)
	if err != nil {
		return nil, err
	}
	if length <= r.Size() {
		packet, err := r.Peek(length)
		_, _ = r.Discard(len(packet)) // they are buffered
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
