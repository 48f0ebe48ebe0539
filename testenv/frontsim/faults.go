package frontsim

import "time"

// fault picks a victim, and returns a function that strikes it for a given time. That may be called several times. It
// does nothing if the moment does not suit.
type fault func(w *world) (strike func(length time.Duration))

// faults lists the more common ones more than once.
var faults = []fault{
	cutPath, cutPath, cutPath, cutPath, cutPath, isolateMachine, isolateMachine, isolateMachine, dropLargePackets,
	forgetFlows, forgetFlows, resetFlows, killMachine, killMachine, killMachine, crashPrimary, switchOver, restartPort,
	restartPort, stallPort, refuseCertificate, refuseCertificate, rebuildFleet, cloneMachine, replaceSentinel,
}

// suffer draws faults, which may overlap.
func (w *world) suffer() {
	for range 2 + w.Rand.IntN(5) {
		strike, length := pick(w, faults)(w), w.drawLength()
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

// mayTrouble reports whether a fault of that length would be the only one in the fleet, and then books it.
func (f *fleet) mayTrouble(length time.Duration) bool {
	w := f.w
	if f.isTornDown || w.Now < f.troubledUntil || f.successor != nil {
		return false
	}
	f.troubledUntil = w.Now + max(length, w.shape.settings.Silence()+decisionMax) + time.Second
	return true
}

// mayTrouble is fleet.mayTrouble for the fleet that m is a part of, if any.
func (m *machine) mayTrouble(length time.Duration) bool {
	return m.sentinel == nil || m.sentinel.fleet.isTornDown || m.sentinel.fleet.mayTrouble(length)
}

// primaryOf returns the machine that a front port depends on.
func primaryOf(p *frontPort) *machine { return p.process.standing.fleet.primary.machine }
