package virtual

import (
	"fmt"
	"time"

	"valkey/quorum/core"
	"valkey/quorum/core/wire"
)

// Member is one member of a replicated log: the real core.Node in a simulated process. Its owner connects it to a disk
// and to the other members, through Store and Act.
type Member struct {
	Process
	Node *core.Node
	// Slow is the least time that a disk write takes; it may take up to twice as long.
	Slow time.Duration
	// Store makes a write durable.
	Store func(b []wire.Batch)
	// Act carries out the node's effects other than writes and answers.
	Act func(e core.Effects)
	// asked holds the callbacks of pending requests, by token.
	asked map[uint64]func(core.Answer)
	token uint64

	// writing is the disk write in progress, or nil.
	writing []wire.Batch

	Stall Stall
	// reachedAt holds, by myid, when each member last sent this one a message over a link that was not cut.
	reachedAt map[string]time.Duration
}

// Start starts the process, with a new node built from the state on disk.
func (m *Member) Start(c core.Config, disk wire.State) error {
	m.Begin()
	m.writing, m.asked = nil, map[uint64]func(core.Answer){}
	var err error
	if m.Node, err = core.New(c, disk, m.World.Now); err != nil {
		return err
	}
	m.act()
	m.Every(core.TickEvery, func() { m.Step(core.Tick{}) })
	return nil
}

// Crash simulates a power cut. A write in progress is either lost, or durable without the node having been told.
func (m *Member) Crash() {
	if m.writing != nil && m.World.Chance(2) {
		m.Store(m.writing)
	}
	m.writing = nil
	m.End()
}

// Step gives the node an input and carries out its effects. The process must not be suspended.
func (m *Member) Step(in core.Input) {
	life := m.life
	m.Node.Step(m.World.Now, in)
	if m.life == life { // Applying an entry may have killed the process.
		m.Do(m.act) // Do waits if applying an entry has suspended the process.
	}
}

// Arrive delivers an input to the node after the delay d.
func (m *Member) Arrive(d time.Duration, in core.Input) { m.After(d, func() { m.Step(in) }) }

// Ask submits a request to the node. done gets the answer, unless the process ends first.
func (m *Member) Ask(in func(token any) core.Input, done func(core.Answer)) {
	m.token++
	m.asked[m.token] = done
	m.Step(in(m.token))
}

func (m *Member) act() {
	e, life := m.Node.Take(), m.life
	if len(e.Write) > 0 {
		m.write(e.Write)
	}
	m.Act(e)
	for _, a := range e.Answers {
		token, _ := a.Token.(uint64)
		if done := m.asked[token]; done != nil && m.life == life {
			delete(m.asked, token)
			m.Do(func() { done(a) })
		}
	}
}

func (m *Member) write(b []wire.Batch) {
	if m.writing != nil {
		panic("BUG: two writes at a time")
	}
	m.writing = b
	life := m.life
	m.World.After(m.World.Between(m.Slow, 2*m.Slow), func() { // The disk keeps working while the process is suspended.
		if m.life == life {
			m.Store(m.writing)
			m.writing = nil
			m.Do(func() { m.Step(core.Written{}) })
		}
	})
}

// Weather describes how a network loses, duplicates and delays messages.
type Weather struct {
	// Loss and Double are the probabilities that a message is lost, and that it is duplicated.
	Loss, Double float64
	// Delay returns the delay of one message. Varying delays reorder messages.
	Delay func() time.Duration
}

// Carry delivers a message from one member to another, encoded as on the wire and subject to weather. If cut is set,
// the message is lost.
func (w *World) Carry(from, to *Member, fromID string, s core.Send, cut bool, weather Weather) {
	b, err := s.Message.Encode()
	if err != nil {
		panic(fmt.Sprintf("BUG: a message that cannot be encoded: %v", err))
	}
	if !cut {
		if to.reachedAt == nil {
			to.reachedAt = map[string]time.Duration{}
		}
		to.reachedAt[fromID] = from.World.Now
	}
	lost := cut || !to.Up || w.Rand.Float64() < weather.Loss
	if s.Message.IsSnapshot() {
		from.Arrive(2*weather.Delay(), core.SnapshotSent{ID: s.To, OK: !lost})
	} else if lost && s.Message.Raft != nil {
		from.Arrive(0, core.Unreachable{ID: s.To})
	}
	for copies := 1; !lost && copies > 0; copies-- {
		if w.Rand.Float64() < weather.Double {
			copies++
		}
		m, err := wire.DecodeMessage(b)
		if err != nil {
			panic(fmt.Sprintf("BUG: a message that cannot be decoded: %v", err))
		}
		to.Arrive(weather.Delay(), core.Received{From: fromID, Message: m})
	}
}

// Disk holds what a member has written, in encoded form, so that only what the encoding preserves survives a crash.
type Disk struct {
	frames []byte
}

// Write makes batches durable.
func (d *Disk) Write(b []wire.Batch) {
	var err error
	for i := range b {
		if d.frames, err = wire.AppendBatch(d.frames, b[i]); err != nil {
			panic(fmt.Sprintf("BUG: a batch that cannot be encoded: %v", err))
		}
	}
}

// Lose erases the disk.
func (d *Disk) Lose() { d.frames = nil }

// Open returns the state on the disk for the member with the myid id, and increments its boot counter as package quorum
// does.
func (d *Disk) Open(id string) (wire.State, error) {
	s := wire.State{Meta: wire.Meta{MyID: id}}
	for rest := d.frames; len(rest) > 0; {
		var b wire.Batch
		var err error
		if b, rest, err = wire.DecodeBatch(rest, wire.BatchVersion); err == nil {
			err = s.Apply(b)
		}
		if err != nil {
			return s, err
		}
	}
	if s.Meta.MyID != id { // The disk is from the sentinel that this one has replaced.
		s = wire.State{Meta: wire.Meta{MyID: id}}
	}
	s.Meta.Boot++
	d.frames = nil
	d.Write([]wire.Batch{s.Whole()})
	return s, nil
}
