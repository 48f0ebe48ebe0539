package mux_test

import (
	"errors"
	"math"
	"math/rand/v2"
	"testing"

	"valkey/protocol/mux"
)

// flow holds both ends of a stream. The byte at offset n is n times the stream's ID, so that misplaced bytes are
// detected.
type flow struct {
	sender, receiver     mux.Stream
	made, sent, received int
	consumed             int
}

func (f *flow) byteAt(n int) byte { return byte(n * int(2*f.sender.ID()+1)) }

func (f *flow) AppendNext(b []byte, limit int) []byte {
	for end := min(f.made, f.sent+limit); f.sent < end; f.sent++ {
		b = append(b, f.byteAt(f.sent))
	}
	return b
}

func (f *flow) Served() {}

// pair is a link whose streams carry bytes in one direction.
type pair struct {
	t              *testing.T
	flows          []*flow
	out, back      mux.Outbox
	frames, grants mux.Decoder
}

func newPair(t *testing.T, streams int) *pair {
	p := &pair{t: t}
	for id := range uint32(streams) {
		f := new(flow)
		f.sender, f.receiver = mux.NewStream(id, f), mux.NewStream(id, nil)
		p.flows = append(p.flows, f)
	}
	return p
}

func (p *pair) produce(f *flow, n int) {
	f.made += n
	p.out.Schedule(&f.sender, f.made-f.sent)
}

const window = 256 << 10

func (p *pair) consume(f *flow) {
	f.consumed = f.received
	p.back.Replenish(&f.receiver, 0, window)
}

// carry moves up to limit bytes in each direction, and returns how many have moved.
func (p *pair) carry(limit int) int {
	return p.pump(&p.out, &p.back, &p.frames, limit) + p.pump(&p.back, &p.out, &p.grants, limit)
}

func (p *pair) pump(from, answers *mux.Outbox, to *mux.Decoder, limit int) int {
	batch := from.Next(limit)
	for piece := batch; len(piece) > 0; {
		frame, rest, err := to.Next(piece)
		if frame != nil {
			answers.Track(frame)
		}
		if frame != nil && frame.Kind != mux.KindAck {
			err = p.take(p.flows[frame.Stream], frame)
		}
		piece = rest
		if err != nil {
			p.t.Fatal(err)
		}
	}
	if len(batch) > 0 {
		from.Sent(len(batch))
	}
	return len(batch)
}

func (p *pair) take(f *flow, frame *mux.Frame) error {
	if frame.Kind == mux.KindCredit {
		return p.out.Credit(&f.sender, frame.Value)
	}
	for _, b := range frame.Bytes {
		if b != f.byteAt(f.received) {
			p.t.Fatalf("byte %d of stream %d is another's", f.received, frame.Stream)
		}
		f.received++
	}
	if f.received-f.consumed > window {
		p.t.Fatalf("stream %d holds %d bytes", frame.Stream, f.received-f.consumed)
	}
	return f.receiver.Receive(len(frame.Bytes))
}

func TestStreamsArriveWholeBesideOneThatIsNotRead(t *testing.T) {
	for seed := range uint64(10) {
		r, p := rand.New(rand.NewPCG(seed, 0)), newPair(t, 5)
		stalled, others := p.flows[0], p.flows[1:]
		p.produce(stalled, 4*window)
		for range 300 {
			p.produce(others[r.IntN(len(others))], r.IntN(1<<r.IntN(18)))
			p.consume(others[r.IntN(len(others))])
			p.carry(1 + r.IntN(1<<r.IntN(17)))
		}
		for moved := 1; moved > 0; moved = p.carry(math.MaxInt32) {
			for _, f := range others {
				p.consume(f)
			}
		}
		for id, f := range others {
			if f.received != f.made {
				t.Errorf("seed %d: %d of %d bytes of stream %d have come", seed, f.received, f.made, id+1)
			}
		}
		if stalled.received != mux.InitialWindow {
			t.Errorf("seed %d: the stream that is not read has got %d bytes", seed, stalled.received)
		}
	}
}

func TestShortMessageOvertakesBacklogs(t *testing.T) {
	p := newPair(t, 21)
	short, bulks := p.flows[0], p.flows[1:]
	for range 100 { // Small batches must not raise the bytes allowed per turn: they say nothing about the network's speed.
		p.produce(short, 10)
		p.carry(math.MaxInt32)
	}
	for _, f := range bulks {
		p.produce(f, window)
	}
	p.carry(1)
	p.produce(short, 10)
	waited := 0
	for short.received < short.made {
		waited += p.carry(100)
	}
	if waited > 8<<10 {
		t.Errorf("the message has waited behind %d bytes", waited)
	}
}

func TestBacklogAdvancesBesideEndlessShortMessages(t *testing.T) {
	p := newPair(t, 100)
	bulk := p.flows[0]
	p.produce(bulk, mux.InitialWindow)
	for range 16 {
		for _, f := range p.flows[1:] {
			p.produce(f, 1000)
		}
		p.carry(math.MaxInt32)
	}
	if bulk.received != bulk.made {
		t.Errorf("%d of %d bytes have come", bulk.received, bulk.made)
	}
}

func TestWindowsAreEnforced(t *testing.T) {
	s := mux.NewStream(1, nil)
	if s.Receive(mux.InitialWindow) != nil || !errors.Is(s.Receive(1), mux.ErrWindow) {
		t.Error("a stream does not take exactly its window")
	}
	if err := new(mux.Outbox).Credit(&s, 1<<30); !errors.Is(err, mux.ErrWindow) {
		t.Errorf("credit beyond the limit: %v", err)
	}
}

func TestLongReplyKeepsItsTurnOnlyOnAFastLinkAmongItsLike(t *testing.T) {
	const fast, slow, long = 1 << 30, 10 << 20, 1 << 20
	for name, test := range map[string]struct {
		rate          uint64
		first, second int
		finishes      bool
	}{
		"two long ones":  {fast, long, long, true},
		"a slow link":    {slow, long, long, false},
		"a shorter one":  {fast, long, 20 << 10, false},
		"an endless one": {fast, 4 * long, long, false},
	} {
		p := newPair(t, 2)
		for _, f := range p.flows {
			p.back.Replenish(&f.receiver, 0, 8*long)
		}
		p.carry(math.MaxInt32)
		p.out.Congested(test.rate)
		first, second := p.flows[0], p.flows[1]
		p.produce(first, test.first)
		p.produce(second, test.second)
		for second.received == 0 {
			p.carry(1 << 10)
			first.consumed = first.received
		}
		if finished := first.received == first.made; finished != test.finishes {
			t.Errorf("%s: the second stream begins after %d of %d bytes", name, first.received, first.made)
		}
	}
}
