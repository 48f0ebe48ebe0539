package sim

import (
	"testing"
	"time"
)

// TestStockSentinelsFailOver checks the model of stock sentinels: a fleet with only those must fail over as Valkey's
// does.
func TestStockSentinelsFailOver(t *testing.T) {
	var took []time.Duration
	for seed := range uint64(20) {
		f := begin(t, Shape{
			Seed: seed, Sentinels: 3, Stock: 3, Primaries: 1, Replicas: 2, Quorum: 2, DownAfter: time.Second,
			Timeout: 10 * time.Second,
		})
		f.Run(15 * time.Second)
		old := f.Servers[0]
		old.kill()
		start := f.Now
		moved := func() bool {
			for _, k := range f.stocks() {
				if k.primaries[0].addr == old.addr() {
					return false
				}
			}
			return true
		}
		if !f.Until(60*time.Second, moved) {
			t.Fatalf("%s\nseed %d: nothing moved", f.Story(), seed)
		}
		took = append(took, f.Now-start)
		old.start(withAll)
		first := f.stocks()[0].primaries[0].addr
		settled := func() bool {
			for _, s := range f.Servers {
				if s.addr() != first && s.primary != first {
					return false
				}
			}
			return f.stocks()[1].primaries[0].addr == first && f.stocks()[2].primaries[0].addr == first
		}
		if !f.Until(60*time.Second, settled) {
			t.Fatalf("%s\nseed %d: the servers do not follow %s", f.Story(), seed, first)
		}
	}
	if m := median(took); m < time.Second || m > 5*time.Second {
		t.Fatalf("the median is %v", m)
	}
	t.Logf("median %v, worst %v", median(took), took[len(took)-1])
}
