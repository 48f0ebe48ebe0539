package cluster

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"sync/atomic"
	"syscall"
	"time"

	"valkey/frontend/session"
	"valkey/server/cluster/core"
	"valkey/server/cluster/wire"
)

// link is one connection of the bus: a goroutine reads it, and another one writes it.
type link struct {
	id     core.LinkID
	ctx    context.Context // until it is closed
	cancel context.CancelFunc

	queue       chan net.Buffers // all packets that wait, as one element; filled only under the engine lock
	queuedBytes atomic.Int64     // also those being written
}

// receivedBatchMax is how many messages that have come together take the engine lock together.
const receivedBatchMax = 64

func (n *Node) newLink(id core.LinkID) *link {
	l := &link{id: id, queue: make(chan net.Buffers, 1)}
	l.ctx, l.cancel = context.WithCancel(n.Context)
	n.links[id] = l
	return l
}

func (n *Node) hangUp(id core.LinkID) {
	if l := n.links[id]; l != nil {
		delete(n.links, id)
		l.cancel()
	}
}

func (n *Node) dial(d core.Dial) {
	l := n.newLink(d.Link)
	dialer := net.Dialer{Timeout: max(time.Duration(n.settings.NodeTimeoutMs)*time.Millisecond, time.Second)}
	if source := net.ParseIP(n.Config.BindSourceAddr); source != nil {
		dialer.LocalAddr = &net.TCPAddr{IP: source}
	}
	n.running.Go(func() { // the Node's, see Close; ends with the link
		conn, err := dialer.DialContext(l.ctx, "tcp", net.JoinHostPort(d.Host, strconv.Itoa(d.Port)))
		if err != nil {
			n.post(core.Closed{Link: l.id, Refused: errors.Is(err, syscall.ECONNREFUSED)})
			return
		}
		n.post(core.Connected{Link: l.id, RemoteIP: ipOf(conn.RemoteAddr())})
		n.serve(l, conn)
	})
}

func (n *Node) send(s core.Send) {
	l := n.links[s.Link]
	if l == nil {
		return
	}
	if limit, queued := n.Config.ClusterLinkSendbufLimit, l.queuedBytes.Load(); limit > 0 && uint64(queued) > limit {
		n.Log.Warnf("Freeing cluster link(used memory: %d) due to exceeding send buffer memory limit.", queued)
		n.overflows++
		n.hangUp(l.id) // its reader tells the rules
		return
	}
	l.queuedBytes.Add(int64(len(s.Packet)))
	var waiting net.Buffers
	select {
	case waiting = <-l.queue:
	default:
	}
	l.queue <- append(waiting, s.Packet)
}

// serve runs a connection until either side ends it.
func (n *Node) serve(l *link, conn net.Conn) {
	context.AfterFunc(l.ctx, func() { conn.Close() })
	n.running.Go(func() { l.write(conn) }) // the Node's, see Close; ends with the link
	r := bufio.NewReader(conn)
	for l.ctx.Err() == nil {
		batch, err := n.readBatch(l, r)
		if len(batch) > 0 {
			n.locked(func() { n.receive(batch) })
		}
		if err != nil {
			if errors.Is(err, errFraming) {
				n.Log.Warnf("Closing the cluster bus connection with %s: %v", conn.RemoteAddr(), err)
			}
			l.cancel()
		}
	}
	n.post(core.Closed{Link: l.id})
}

func (l *link) write(conn net.Conn) {
	defer l.cancel()
	for {
		select {
		case <-l.ctx.Done():
			return
		case packets := <-l.queue:
			written, err := packets.WriteTo(conn)
			if l.queuedBytes.Add(-written); err != nil {
				return
			}
		}
	}
}

// readBatch waits for a packet, and reads on while whole ones are buffered. A malformed one is dropped.
func (n *Node) readBatch(l *link, r *bufio.Reader) (batch []core.Received, err error) {
	for range receivedBatchMax {
		packet, err := readPacket(r)
		if err != nil {
			return batch, err
		}
		if m, err := wire.Decode(packet); err != nil {
			n.Log.Line(session.LogVerbose, "Dropping an invalid cluster bus packet: "+err.Error())
		} else {
			batch = append(batch, core.Received{Link: l.id, Message: m, Bytes: len(packet)})
		}
		if r.Buffered() < wire.PrefixLength {
			break
		}
		if length, err := peekLength(r); err != nil || length > r.Buffered() {
			break
		}
	}
	return batch, nil
}

var errFraming = errors.New("bad message length or signature")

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

// readPacket takes memory as the bytes come, not as the length promises.
func readPacket(r *bufio.Reader) ([]byte, error) {
	length, err := peekLength(r)
	if err != nil {
		return nil, err
	}
	packet := bytes.NewBuffer(make([]byte, 0, min(length, r.Size())+bytes.MinRead))
	_, err = io.CopyN(packet, r, int64(length))
	return packet.Bytes(), err
}

func (n *Node) receive(batch []core.Received) {
	for _, r := range batch {
		r.Dropped = n.faults.DropType == dropAll || n.faults.DropType == int(r.Message.Type)
		n.step(r)
		if r.Dropped && n.faults.CloseOnDrop {
			n.Log.Warnf("Closing link for matching packet type %s", r.Message.Type)
			n.step(core.Closed{Link: r.Link})
		}
	}
}
