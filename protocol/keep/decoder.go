package keep

import "encoding/binary"

// Decoder parses a server's frames incrementally, from pieces of any size. A new State, Waiting or Token
// becomes visible only with the next progress report, so the exported fields are always consistent with each other.
type Decoder struct {
	// Progress is the server's latest progress report. Its flags Idle and Listens are cleared as soon as any further byte
	// arrives, since the session may then no longer be idle.
	Progress Progress
	State    State
	Waiting  []byte
	// Token is zero until the server has sent one.
	Token RecoveryToken
	// Obstacle says why Progress has no recovery point. It is empty if the server has given no reason.
	Obstacle []byte

	// Provisional is the number of bytes for the client decoded since the last recovery point, or 0 if there is no
	// recovery point.
	Provisional uint64
	// RecoveryPoints counts the recovery points received. It wraps around.
	RecoveryPoints uint32

	HasProgress bool
	Raw         bool
	Lost        bool

	// state, waiting and token hold the KindState, KindWaiting and KindRecoveryToken frames received since the last
	// progress report.
	state, waiting, token []byte

	// head collects the current frame's header and, for a progress report, its body.
	head [headerBytes + progressBytes + recoveryPointBytesMax]byte
	// have is the number of bytes in head.
	have int
	// left is the number of body bytes still to come.
	left uint64
}

// Decode consumes the next piece of the server's output, and returns the bytes in it that are meant for the client. It
// compacts them in place, overwriting piece.
func (d *Decoder) Decode(piece []byte) (data []byte, err error) {
	data = piece[:0]
	for len(piece) > 0 && !d.Progress.Flags.Has(Moved) && !d.Lost {
		d.Progress.Flags &^= Idle | Listens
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
	case KindRecoveryToken:
		d.token = nil
		return d.left == RecoveryTokenBytes
	case KindObstacle:
		d.Obstacle = nil
		return d.left <= obstacleBytesMax
	case KindProgress:
		return d.left >= progressBytes && d.left <= progressBytes+recoveryPointBytesMax
	case KindRaw, KindLost:
		return d.left == 0
	}
	return false
}

func (d *Decoder) body(data, part []byte) []byte {
	d.left -= uint64(len(part))
	switch Kind(d.head[0]) {
	case KindData:
		if d.Progress.Flags.Has(CrashProtected) {
			d.Provisional += uint64(len(part))
		}
		if len(data) == 0 { // Most pieces have a single data frame, which then needs no copy.
			return part
		}
		return append(data, part...)
	case KindState:
		d.state = append(d.state, part...)
	case KindWaiting:
		d.waiting = append(d.waiting, part...)
	case KindRecoveryToken:
		d.token = append(d.token, part...)
	case KindObstacle:
		d.Obstacle = append(d.Obstacle, part...)
	case KindProgress:
		d.have += copy(d.head[d.have:], part)
	case KindRaw:
		d.Raw, d.Provisional = true, 0
		d.Progress.Flags &^= CrashProtected
	case KindLost:
		d.Lost = true
	}
	return data
}

// end finishes a frame after its last byte, and reports whether the frame is valid.
func (d *Decoder) end() bool {
	frame := d.head[:d.have]
	d.have = 0
	if Kind(frame[0]) != KindProgress {
		return true
	}
	point, ok := parseProgress(frame[headerBytes:])
	if !ok || d.state != nil && !d.State.follow(d.state) {
		return false
	}
	d.state = nil
	d.Progress, d.HasProgress = point, true
	d.Provisional = point.Ahead
	if point.Flags.Has(CrashProtected) {
		d.RecoveryPoints++
		d.Obstacle = nil
	}
	d.Waiting, d.waiting = d.waiting, nil
	if d.token != nil {
		d.Token, d.token = RecoveryToken(d.token), nil
	}
	return true
}
