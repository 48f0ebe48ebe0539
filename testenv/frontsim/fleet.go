package frontsim

import (
	"fmt"
	"slices"
	"time"

	"valkey/server/sessions/receipts"
)

// fleet is three servers in strict mode, and their sentinels. A write is replicated in the moment in which it runs, so
// the servers share one offset and one table of receipts.
type fleet struct {
	w    *world
	name string
	// group is the id of the sentinels' group. A clone may have that of its original.
	group     string
	servers   []*server
	sentinels []*sentinel

	primary *server
	epoch   uint64
	// successor is the server that will be promoted unless the primary recovers, or nil.
	successor *server
	// failovers counts the promotions that were begun, so that a timer can tell whether its own is still under way.
	failovers int
	// crashes has the times of the promotions without a hand-over.
	crashes []time.Duration
	// troubledUntil keeps a second fault of the fleet from beginning during the first.
	troubledUntil time.Duration
	isTornDown    bool
	// fullAt is when its primary has last had its maxclients.
	fullAt time.Duration

	offset int64
	table  receipts.Table
}

const fleetMachines = 3

func (w *world) newFleet() *fleet {
	name := string(rune('A' + len(w.fleets)))
	f := &fleet{w: w, name: name, group: w.newID(), epoch: uint64(w.Rand.IntN(4))}
	w.fleets = append(w.fleets, f)
	for i := range fleetMachines {
		m := w.newMachine(fmt.Sprint(name, i+1))
		f.servers = append(f.servers, newServer(f, m))
		f.sentinels = append(f.sentinels, newSentinel(f, m))
	}
	f.promote(pick(w, f.servers))
	return f
}

func (f *fleet) String() string { return "fleet " + f.name }

// hasReplica reports whether s can exchange packets with another server.
func (f *fleet) hasReplica(s *server) bool {
	return s.Up && slices.ContainsFunc(f.servers, func(other *server) bool {
		return other != s && other.Up && s.machine.talksTo(other.machine)
	})
}

// review does what the sentinels would, after any change of the world.
func (f *fleet) review() {
	if f.isTornDown {
		return
	}
	for _, s := range f.servers {
		if s.isPrimary && s != f.primary && f.hasReplica(s) {
			s.demote()
		}
	}
	switch {
	case f.hasReplica(f.primary):
		f.successor = nil
		f.primary.wake()
	case f.successor == nil:
		f.beginFailover()
	}
}

func (f *fleet) beginFailover() {
	w := f.w
	f.successor = f.pickReplica()
	f.failovers++
	number, detection := f.failovers, w.shape.settings.Silence()
	if f.primary.machine.isUp && !f.primary.Up {
		detection = w.shape.settings.Detection()
	}
	w.After(detection+w.Between(0, decisionMax), func() {
		if f.failovers == number && f.successor != nil && !f.isTornDown {
			f.crashes = append(f.crashes, w.Now)
			w.count(failedOver)
			f.promote(f.successor)
			w.review()
		}
	})
}

// decisionMax is how long the sentinels take to replace a primary that they have found down.
const decisionMax = 500 * time.Millisecond

func (f *fleet) pickReplica() *server {
	return pick(f.w, slices.DeleteFunc(slices.Clone(f.servers), func(s *server) bool { return s == f.primary }))
}

func (f *fleet) promote(s *server) {
	f.w.Logf("%v is the primary of %v", s.machine, f)
	f.primary, f.successor = s, nil
	f.epoch++
	f.table.Lead(f.w.Rand.Uint64(), f.offset)
	f.offset++
	s.isPrimary = true
}

// tearDown ends the servers and sentinels for good. The machines and their front ports stay.
func (f *fleet) tearDown() {
	f.isTornDown = true
	for _, s := range f.servers {
		s.kill()
	}
	for _, s := range f.sentinels {
		s.isRetired = true
	}
}
