package frontsim

import (
	"slices"
	"time"
)

// fault picks a victim, and returns a function that strikes it for a given time. That may be called several times. It
// does nothing if the moment does not suit.
type fault func(w *world) (strike func(length time.Duration))

// faults lists the more common ones more than once.
var faults = []fault{
	cutPath, cutPath, cutPath, cutPath, cutPath, isolateMachine, isolateMachine, isolateMachine, dropLargePackets,
	forgetFlows, forgetFlows, resetFlows, killMachine, killMachine, killMachine, crashPrimary, switchOver, restartPort,
	restartPort, stallPort, refuseCertificate, refuseCertificate, rebuildFleet, cloneMachine, replaceSentinel,
}

// clusterFaults has more of those that hit one shard, and of those that keep a list from a front port.
var clusterFaults = slices.Concat(faults, []fault{
	crashPrimary, crashPrimary, crashPrimary, switchOver, lagSentinel, lagSentinel, lagSentinel, lagSentinel, lagSentinel,
})

// suffer draws faults, which may overlap.
func (w *world) suffer() {
	kinds := faults
	if w.shape.isCluster {
		kinds = clusterFaults
	}
	for range 2 + w.Rand.IntN(5) {
		strike, length := pick(w, kinds)(w), w.drawLength()
		times := 1
		if w.Chance(4) {
			times, length = 3, min(length, w.Between(0, 8*time.Second))
		}
		for range times {
			strike(length)
			w.review()
			if times > 1 {
				w.run(length + w.Between(time.Second/2, 6*time.Second))
			}
		}
		w.run(w.Between(0, pick(w, []time.Duration{time.Second, length, length + 2*recoveryMax})))
	}
	w.hasSuffered = true
}

func (w *world) drawLength() time.Duration {
	if w.Chance(40) {
		return w.Between(time.Minute, 3*time.Minute)
	}
	wait := w.shape.wait()
	band := pick(w, []span{{0, 2 * time.Second}, {time.Second, 8 * time.Second}, {0, wait}, {wait, wait * 3 / 2}})
	return w.Between(band.from, band.to)
}

// begin records a fault, and has it ended.
func (w *world) begin(length time.Duration, what string, end func()) {
	w.Logf("fault, for %v: %s", length.Round(time.Millisecond), what)
	w.healsAt = max(w.healsAt, w.Now+length)
	w.After(length, func() {
		w.Logf("over: %s", what)
		end()
		w.review()
	})
}

// isFree reports whether a fault that begins now would be the only one in the shard.
func (s *shard) isFree() bool {
	return !s.isStopped && !s.isRemoved && s.w.Now >= s.troubledUntil && s.successor == nil
}

// mayTrouble reports whether the shard is free, and then books a fault of that length.
func (s *shard) mayTrouble(length time.Duration) bool {
	if !s.isFree() {
		return false
	}
	s.troubledUntil = s.w.troubleEnd(length)
	return true
}

// mayTrouble is shard.mayTrouble for all shards and the sentinels at once.
func (f *fleet) mayTrouble(length time.Duration) bool {
	watched := f.watched()
	if f.w.Now < f.troubledUntil || slices.ContainsFunc(watched, func(s *shard) bool { return !s.isFree() }) {
		return false
	}
	f.troubledUntil = f.w.troubleEnd(length)
	for _, s := range watched {
		s.troubledUntil = f.troubledUntil
	}
	return true
}

// mayTrouble is fleet.mayTrouble for the fleet that m is a part of, if any.
func (m *machine) mayTrouble(length time.Duration) bool {
	return m.sentinel == nil || m.sentinel.fleet.isTornDown || m.sentinel.fleet.mayTrouble(length)
}

// troubleEnd returns when a fault that begins now, and the failover that it may cause, are over.
func (w *world) troubleEnd(length time.Duration) time.Duration {
	return w.Now + max(length, w.shape.settings.Silence()+decisionMax) + time.Second
}

// shardOf returns one of the shards that a front port depends on.
func shardOf(p *frontPort) *shard { return p.process.drawPort().standing.shard }

// primaryOf returns one of the machines that a front port depends on.
func primaryOf(p *frontPort) *machine { return shardOf(p).primary.machine }
