package core_test

import (
	"flag"
	"fmt"
	"testing"

	"valkey/internal/slot"
)

var nodes = flag.Int("nodes", 24, "the size of TestLargeCluster's cluster")

// TestLargeCluster measures a cluster with the default node timeout and one replica per primary; -v shows the figures.
func TestLargeCluster(t *testing.T) {
	const timeoutMs, restMs = 15_000, 60_000
	w := newWorld(t, 1, layout{primaries: *nodes / 2, replicas: *nodes / 2, slots: slot.Count, timeoutMs: timeoutMs})
	w.install()
	w.run(timeoutMs)

	for _, m := range w.machines {
		m.sentPackets, m.sentBytes = 0, 0
	}
	w.run(restMs)
	var packets, bytes float64
	for _, m := range w.machines {
		packets, bytes = packets+float64(m.sentPackets), bytes+float64(m.sentBytes)
	}
	nodeSeconds := float64(len(w.machines)) * restMs / 1000
	t.Logf("| at rest, sent by a node | %.1f packets/s, %.1f KB/s |", packets/nodeSeconds, bytes/nodeSeconds/1000)

	next, quarter := 0, w.primaries/4
	lose := func(what string, count int, limitMs int64, fault func(*machine)) {
		first := next
		for next += count; first < next; first++ {
			fault(w.machines[first])
		}
		tookMs := w.await(what, limitMs, func() bool {
			for i := next - count; i < next; i++ {
				if slots := w.slotsOf(i); !w.routes(slots.Ranges()[0].First, w.machines[w.primaries+i]) {
					return false
				}
			}
			return true
		})
		t.Logf("| %s, until every node routes to the new ones | %.2f s |", what, float64(tookMs)/1000)
	}
	lose("one primary crashes", 1, 1000, (*machine).crash)
	lose("one primary falls silent", 1, 2*timeoutMs, func(m *machine) { m.setCut(true) })
	lose(fmt.Sprint(quarter, " primaries crash at once"), quarter, 2*timeoutMs, (*machine).crash)
	lose(fmt.Sprint(quarter, " primaries fall silent at once"), quarter, 4*timeoutMs, func(m *machine) { m.setCut(true) })
}
