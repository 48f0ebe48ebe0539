package slotmap_test

import (
	"valkey/server/cluster/slotjob"
	"valkey/server/cluster/slotmap"
)

// storm holds the fault settings of one seed.
type storm struct {
	// perStep is the probability that a fault follows each step of a move.
	perStep float64
	// late is the fraction of messages that are delayed by up to a second.
	late float64

	restored bool
	// excused marks the slots that may lose data, because the restored shard had their only copy.
	excused [modelSlots]bool
}

func (w *world) delayMs() int64 {
	if w.chance(w.late) {
		return w.rand.Int64N(1000)
	}
	return w.rand.Int64N(5)
}

// stepTaken runs after each step of a move, and may inject a fault into any party at that moment.
func (w *world) stepTaken(by *server, what string) {
	w.note("%s %s", by, what)
	if !w.chance(w.perStep) {
		return
	}
	victim := by
	if w.chance(0.5) {
		victim = pick(w, pick(w, w.shards).servers)
	}
	w.after(w.rand.Int64N(2)*w.rand.Int64N(12), func() { w.strike(victim) })
}

func (w *world) strike(s *server) {
	forMs := 1 + w.rand.Int64N(pick(w, []int64{50, 400, 1500}))
	switch w.rand.IntN(9) {
	case 0, 1:
		w.note("%s CRASHES", s)
		s.crash()
		w.after(forMs, s.start)
	case 2, 3:
		w.note("%s IS PAUSED", s)
		s.paused = s.up
		w.after(forMs, func() { s.paused = false })
	case 4, 5:
		w.note("%s IS CUT OFF", s)
		s.cut = true
		w.after(forMs, func() { s.cut = false })
	case 6:
		w.note("%s LOSES ITS CONNECTIONS", s)
		for _, l := range s.links {
			s.receive(0, nil, func() { l.post(slotjob.Closed{}) })
		}
	default:
		w.note("%s LOSES POWER", s.shard.name)
		s.shard.powerOff(forMs)
	}
}

func (sh *shard) powerOff(forMs int64) {
	for _, s := range sh.servers {
		s.crash()
		sh.w.after(forMs, s.start)
	}
}

// rage runs slot moves while it injects faults. For a third of the seeds, it then restores one shard from copies of its
// disks that were taken partway through.
func (w *world) rage() {
	w.perStep, w.late = pick(w, []float64{0.03, 0.1, 0.3}), pick(w, []float64{0, 0.02, 0.1})
	victim := pick(w, w.shards)
	var disks [][]*entry
	w.after(w.rand.Int64N(stormMs), func() {
		for _, s := range victim.servers {
			disks = append(disks, s.disk)
		}
	})
	for w.ms < stormMs {
		w.move(w.rand.IntN(modelSlots))
		w.run(1+w.rand.Int64N(150), never)
	}
	w.perStep, w.late = 0, 0
	if w.chance(1.0 / 3) {
		w.awaitRest()
		// Let the last faults and late messages end, since a restored shard does not wait for a shard that fails to answer.
		w.run(2000, never)
		w.restore(victim, disks)
	}
}

// preparing reports for each slot whether the shard's import of it has reached the prepared stage, in which the source
// shard may be about to drop the keys.
func (sh *shard) preparing() []bool {
	prepared := make([]bool, modelSlots)
	for n := range sh.primary.rules.Map().Prepared.All() {
		prepared[n] = true
	}
	return prepared
}

// restore replaces the disks of sh with older ones, while a move is under way. Only slots that another shard owns must
// keep their values.
func (w *world) restore(sh *shard, disks [][]*entry) {
	w.move(w.rand.IntN(modelSlots))
	w.run(w.rand.Int64N(150), never)
	w.note("%s IS RESTORED", sh.name)
	copy(w.excused[:], sh.preparing())
	sh.powerOff(100)
	for i, s := range sh.servers {
		s.disk = disks[i]
	}
	w.restored = true
	for n := range modelSlots {
		if len(w.having(n, slotmap.Owned)) == 0 {
			w.told[n], w.excused[n] = nil, true
		}
	}
}
