package keep

import "encoding/binary"

// Decoder takes a server's output apart, in pieces of any size. A state, a waiting request and a ticket count from the
// next checkpoint on, so the exported fields always belong together.
type Decoder struct {
	Checkpoint Checkpoint // It loses Idle and Listens as soon as anything follows it.
	State      []byte
	Waiting    []byte
	Ticket     Ticket // It is zero until the server has sent one.

	Unanchored uint64 // So many of the last bytes for the client lie behind the anchor. It is 0 without one.
	Anchors    uint32 // So many anchors have come. The number wraps around.

	HasCheckpoint bool
	Raw           bool
	Lost          bool

	state, waiting, ticket []byte // These have come since the last checkpoint.

	head [headerBytes + checkpointBytes + anchorBytesMax]byte // A checkpoint's body stays behind its header.
	have int                                                  // So many bytes of head are filled.
	left uint64                                               // So many bytes of the body have yet to come.
}

// Decode takes the next piece, and returns the client's bytes in it. They are gathered in the piece itself.
func (d *Decoder) Decode(piece []byte) (data []byte, err error) {
	data = piece[:0]
	for len(piece) > 0 && !d.Checkpoint.Flags.Has(Moved) && !d.Lost {
		d.Checkpoint.Flags &^= Idle | Listens
		if d.Raw {
			return append(data, piece...), nil
		}
		if d.have < headerBytes {
			n := copy(d.head[d.have:headerBytes], piece)
			d.have, piece = d.have+n, piece[n:]
			if d.have < headerBytes {
				break
			}
			if !d.begin() {
				return data, ErrFrame
			}
		}
		n := min(d.left, uint64(len(piece)))
		data, piece = d.body(data, piece[:n]), piece[n:]
		if d.left == 0 && !d.end() {
			return data, ErrFrame
		}
	}
	return data, nil
}

// begin reports whether the header is valid.
func (d *Decoder) begin() bool {
	d.left = binary.BigEndian.Uint64(d.head[1:])
	switch Kind(d.head[0]) {
	case KindData:
		return true
	case KindState:
		d.state = nil
		return d.left <= CarriedMax
	case KindWaiting:
		d.waiting = nil
		return d.left <= CarriedMax
	case KindTicket:
		d.ticket = nil
		return d.left == TicketBytes
	case KindCheckpoint:
		return d.left >= checkpointBytes && d.left <= checkpointBytes+anchorBytesMax
	case KindRaw, KindLost:
		return d.left == 0
	}
	return false
}

func (d *Decoder) body(data, part []byte) []byte {
	d.left -= uint64(len(part))
	switch Kind(d.head[0]) {
	case KindData:
		if d.Checkpoint.Flags.Has(Covered) {
			d.Unanchored += uint64(len(part))
		}
		if len(data) == 0 { // Most pieces have one such frame, which then stays where it is.
			return part
		}
		return append(data, part...)
	case KindState:
		d.state = append(d.state, part...)
	case KindWaiting:
		d.waiting = append(d.waiting, part...)
	case KindTicket:
		d.ticket = append(d.ticket, part...)
	case KindCheckpoint:
		d.have += copy(d.head[d.have:], part)
	case KindRaw:
		d.Raw, d.Unanchored = true, 0
		d.Checkpoint.Flags &^= Covered
	case KindLost:
		d.Lost = true
	}
	return data
}

// end follows the last byte of a frame, and reports whether that is valid.
func (d *Decoder) end() bool {
	frame := d.head[:d.have]
	d.have = 0
	if Kind(frame[0]) != KindCheckpoint {
		return true
	}
	point, ok := parseCheckpoint(frame[headerBytes:])
	if !ok {
		return false
	}
	d.Checkpoint, d.HasCheckpoint = point, true
	d.Unanchored = point.Ahead
	if point.Flags.Has(Covered) {
		d.Anchors++
	}
	d.Waiting, d.waiting = d.waiting, nil
	if d.state != nil {
		d.State, d.state = d.state, nil
	}
	if d.ticket != nil {
		d.Ticket, d.ticket = Ticket(d.ticket), nil
	}
	return true
}
