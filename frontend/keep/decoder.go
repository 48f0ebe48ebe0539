package keep

import "encoding/binary"

// Decoder parses a server's frames incrementally, from pieces of any size. A new State, Waiting or Ticket becomes
// visible only with the next checkpoint, so the exported fields are always consistent with each other.
type Decoder struct {
	// Checkpoint is the server's latest progress report. Its flags Idle and Listens are cleared as soon as any further
	// byte arrives, since the session may then no longer be idle.
	Checkpoint Checkpoint
	State      []byte
	Waiting    []byte
	// Ticket is zero until the server has sent one.
	Ticket Ticket

	// Unanchored is the number of bytes for the client decoded since the last anchor (a checkpoint from which the session
	// can recover), or 0 if there is no anchor.
	Unanchored uint64
	// Anchors counts the anchors (checkpoints from which the session can recover after a crash) received. It wraps around.
	Anchors uint32

	HasCheckpoint bool
	Raw           bool
	Lost          bool

	// state, waiting and ticket hold the KindState, KindWaiting and KindTicket frames received since the last checkpoint.
	state, waiting, ticket []byte

	// head collects the current frame's header and, for a checkpoint, its body.
	head [headerBytes + checkpointBytes + anchorBytesMax]byte
	// have is the number of bytes in head.
	have int
	// left is the number of body bytes still to come.
	left uint64
}

// Decode consumes the next piece of the server's output, and returns the bytes in it that are meant for the client. It
// compacts them in place, overwriting piece.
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

// begin starts a frame whose header is complete, and reports whether the header is valid.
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
		if len(data) == 0 { // Most pieces have a single data frame, which then needs no copy.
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

// end finishes a frame after its last byte, and reports whether the frame is valid.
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
