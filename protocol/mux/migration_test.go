package mux_test

import (
	"math"
	"math/rand/v2"
	"testing"

	"valkey/protocol/mux"
)

const migrationFrames = "V\x00\x00\x00\x00\x00\x00\x00\x00" +
	"M\x00\x00\x00\x02\x00\x00\x00\x10" + "\x00\x00\x00\x00\x00\x00\x00\x07\x00\x00\x00\x01\x00\x00\x00\x01" +
	"U\x00\x00\x00\x02\x00\x00\x00\x08" + "\x00\x00\x00\x01\x00\x00\xff\xff"

func TestMigrationFrames(t *testing.T) {
	var o mux.Outbox
	s := mux.NewStream(1, nil)
	err := s.Receive(1)
	o.AllowMigration()
	o.Migrate(&s, 2, mux.Home{Link: 7, ID: 1})
	o.AskToResume(&s)
	if got := string(o.Next(math.MaxInt32)); got != migrationFrames || err != nil {
		t.Errorf("the frames are written as %q, %v", got, err)
	}
}

// migrate loses all that is on its way, and continues on a new link. It reports whether all streams could.
func (p *pair) migrate() bool {
	var senders []*mux.Stream
	for _, f := range p.flows {
		senders = append(senders, &f.sender)
	}
	p.out.Recall(senders)
	*p = pair{t: p.t, flows: p.flows}
	p.out.AllowMigration()
	for _, f := range p.flows {
		var answer mux.Outbox
		answer.AskToResume(&f.receiver)
		frame, _, _ := new(mux.Decoder).Next(answer.Next(math.MaxInt32))
		if !p.out.Resume(&f.sender, frame) {
			return false
		}
	}
	return true
}

// swallow lets so many batches leave, none of which arrives.
func (p *pair) swallow(batches int) {
	for range batches {
		p.out.Sent(len(p.out.Next(math.MaxInt32)))
	}
}

func TestMigrationLosesAndRepeatsNoByte(t *testing.T) {
	for seed := range uint64(20) {
		p, random := newPair(t, 4), rand.New(rand.NewPCG(seed, 0))
		p.out.AllowMigration()
		for range 300 {
			f := p.flows[random.IntN(len(p.flows))]
			p.produce(f, random.IntN(1<<random.IntN(18)))
			p.carry(random.IntN(1 << random.IntN(20)))
			p.consume(f)
			if random.IntN(10) > 0 {
				continue
			}
			p.swallow(random.IntN(5))
			if !p.migrate() {
				t.Fatalf("seed %d: a stream cannot resume", seed)
			}
		}
		for _, f := range p.flows {
			for p.consume(f); p.carry(math.MaxInt32) > 0; {
				p.consume(f)
			}
			if f.received != f.made {
				t.Fatalf("seed %d: %d of %d bytes have arrived", seed, f.received, f.made)
			}
		}
	}
}

func TestServerKeepsLittleForStrangers(t *testing.T) {
	for _, isTrusted := range []bool{false, true} {
		p := newPair(t, 8)
		p.out.Track(&mux.Frame{Kind: mux.KindAck})
		if isTrusted {
			p.out.Trust()
		}
		for _, f := range p.flows {
			p.produce(f, mux.InitialWindow)
		}
		p.swallow(1000)
		if p.migrate() != isTrusted {
			t.Errorf("trusted %v: the streams resume, or do not", isTrusted)
		}
	}
}

func TestHistoryAllocatesNothing(t *testing.T) {
	p := newPair(t, 1)
	p.out.AllowMigration()
	allocations := testing.AllocsPerRun(200, func() {
		for p.produce(p.flows[0], 100<<10); p.carry(math.MaxInt32) > 0; {
			p.consume(p.flows[0])
		}
	})
	if allocations > 0 {
		t.Errorf("a large value costs %v allocations", allocations)
	}
}
