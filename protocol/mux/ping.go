package mux

import (
	"encoding/binary"
	"math"
	"time"
)

// Ping is a front port's sign of life. It also tells the server how to watch the link.
type Ping struct {
	// Name is a random secret, by which another link can have this one ended, or take its streams. It is not 0.
	Name uint64
	// Period is the time between two pings. It is 0 in padding.
	Period time.Duration
	// Unreachable is how long the server may get no input or no acknowledgement before the link is cut off. A server of
	// 0.7.0 ends it when acknowledgements stay away that long.
	Unreachable time.Duration
}

const (
	nameBytes = 8
	pingBytes = nameBytes + 4 + 4 // The durations are in milliseconds.
)

func milliseconds(d time.Duration) uint32 { return uint32(min(d.Milliseconds(), math.MaxUint32)) }

func duration(ms uint32) time.Duration { return time.Duration(ms) * time.Millisecond }

// Ping sends p. The server must have announced that it knows pings.
func (o *Outbox) Ping(p Ping) {
	o.buf = binary.BigEndian.AppendUint64(appendHeader(o.buf, KindPing, 0, pingBytes), p.Name)
	o.buf = binary.BigEndian.AppendUint32(o.buf, milliseconds(p.Period))
	o.buf = binary.BigEndian.AppendUint32(o.buf, milliseconds(p.Unreachable))
}

// Pad sends p behind so many others that they fill a full-sized packet, as their PaddingPongs answers do too. A server
// up to 0.8.0 answers each as it arrives, and so may split the answers over smaller packets.
func (o *Outbox) Pad(p Ping) {
	for range PaddingPongs - 1 {
		o.Ping(Ping{Name: p.Name, Unreachable: p.Unreachable})
	}
	o.Ping(p)
}

// AppendDrop appends a frame that ends the link with that name, if the same event loop of the server has it.
func AppendDrop(b []byte, name uint64) []byte {
	return binary.BigEndian.AppendUint64(appendHeader(b, KindDrop, 0, nameBytes), name)
}

// Name returns the name of a link in a frame of KindPing or KindDrop.
func (f *Frame) Name() uint64 { return binary.BigEndian.Uint64(f.Bytes) }

// Silence returns, for a frame of KindPong, how long the server had received nothing on the link.
func (f *Frame) Silence() time.Duration { return duration(f.Value) }
