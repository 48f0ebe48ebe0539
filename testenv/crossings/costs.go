package main

import (
	"fmt"
	"time"

	"valkey/testenv/history"
)

// costs is the harm that a trial has done, whether or not a promise forbids it.
type costs struct {
	lostWrites, lostKeys int
	// doubledWrites counts the surplus runs of the repeater's orders, and doublings the connections that caused them.
	doubledWrites, doublings int
	exits, fullSyncs         int
	// outage is the longest time between two acknowledged writes.
	outage time.Duration
}

func (c costs) String() string {
	return fmt.Sprintf("lost writes %d, lost keys %d, doublings %d (%d writes), exits %d, full syncs %d, outage %.1f s",
		c.lostWrites, c.lostKeys, c.doublings, c.doubledWrites, c.exits, c.fullSyncs, c.outage.Seconds())
}

// countCosts sets t.costs, once the fleet has recovered and the clients have stopped.
func (t *trial) countCosts(final contents) error {
	writes := t.clients.Writes()
	c := costs{lostWrites: len(history.Journal{Writes: writes}.Audit(final.journal).Lost), outage: longestOutage(writes)}
	c.doubledWrites, c.doublings = countDoubles(executed(t.clients.repeater.attempts, final.journal))
	for n := range oldKeys {
		if final.sums[oldKey(n)] != checksum(t.state.data.value(n)) {
			c.lostKeys++
		}
	}
	for _, p := range t.processes() {
		if len(p.Deaths) > 0 {
			c.exits++
		}
	}
	for _, m := range t.copies {
		syncs, err := fullSyncs(m.server)
		if err != nil {
			return err
		}
		c.fullSyncs += syncs
	}
	t.costs = &c
	return nil
}

// countDoubles returns how many of the attempts have run an order again, and on how many connections those were sent.
func countDoubles(ran []attempt) (writes, connections int) {
	done, doubling := map[int]bool{}, map[int]bool{}
	for _, a := range ran {
		if done[a.order] {
			writes++
			doubling[a.connection] = true
		}
		done[a.order] = true
	}
	return writes, len(doubling)
}

func longestOutage(writes []history.Write) time.Duration {
	var times []time.Duration
	for _, w := range writes {
		if w.Outcome == history.Acknowledged {
			times = append(times, w.Return)
		}
	}
	return history.LongestGap(times).Length()
}
