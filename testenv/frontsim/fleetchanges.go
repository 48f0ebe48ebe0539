package frontsim

import (
	"fmt"
	"time"
)

// fleetsMax bounds the fleets of a seed.
const fleetsMax = 3

// rebuildFleet points the names at a new fleet, and restarts some front ports. The old fleet mostly stays.
func rebuildFleet(w *world) func(time.Duration) {
	return func(length time.Duration) {
		if len(w.fleets) == fleetsMax {
			return
		}
		old := w.zone.hosts[sentinelNames[0]].sentinel.fleet
		w.zone.pointAt(w.newFleet())
		w.Logf("fault: the names lead to the new %v", w.fleets[len(w.fleets)-1])
		if w.Chance(4) {
			w.Logf("fault: %v is torn down", old)
			old.tearDown()
		}
		for _, p := range w.ports {
			if w.Chance(2) {
				w.restart(p, w.Between(0, length/4))
			}
		}
	}
}

// cloneMachine copies a front port with its file into a staging network, where the names lead to another fleet. That
// may be a copy too, with the ids of the original.
func cloneMachine(w *world) func(time.Duration) {
	original := pick(w, w.ports)
	return func(time.Duration) {
		if len(w.fleets) == fleetsMax {
			return
		}
		from, staging := original.process.first().standing.fleet, w.newFleet()
		if w.Chance(2) {
			w.Logf("%v has the ids of %v", staging, from)
			staging.group = from.group
			for i, s := range staging.sentinels {
				s.id = from.sentinels[i].id
			}
		}
		m := w.newMachine("clone" + staging.name)
		m.zone = new(zone)
		m.zone.pointAt(staging)
		w.Logf("fault: %v is a copy of %v, whose names lead to %v", m, original.machine, staging)
		p := w.installPort(m, original.seeds)
		p.learned, p.told = original.learned, original.told
		p.start()
		w.newClient(counter, m, []*frontPort{p}, w.drawDistance())
		w.shape.maxClients++
	}
}

// replaceSentinel moves a sentinel to a new machine. The names and the options are not corrected.
func replaceSentinel(w *world) func(time.Duration) {
	f := pick(w, w.ports).process.first().standing.fleet
	i := w.Rand.IntN(fleetMachines)
	return func(time.Duration) {
		if !f.mayTrouble(0) {
			return
		}
		old, m := f.sentinels[i], w.newMachine(fmt.Sprint("sentinel", len(w.machines)))
		w.Logf("fault: the sentinel on %v is replaced by one on %v", old.machine, m)
		old.isRetired = true
		f.sentinels[i] = newSentinel(f, m)
		i = (i + 1) % fleetMachines
	}
}
