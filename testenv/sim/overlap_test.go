package sim

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/protocol/syncset"
	"valkey/sentinel/warning"
)

// overtakeDisk stalls the disk of the primary p, and runs until the files of the holders, and no others, have a write.
func (f *Fleet) overtakeDisk(t *testing.T, p *server, holders []*server) {
	t.Helper()
	isWrite := func(r heldReply) bool { return r.write }
	answered := func() bool { return !slices.ContainsFunc(p.strict.held, isWrite) }
	f.must(t, f.Until(time.Second, answered), "the last write is not answered")
	p.strict.syncsAt = f.Now + time.Hour
	for _, s := range f.Servers {
		if s != p && !slices.Contains(holders, s) {
			s.arrives = f.Now + time.Hour
		}
	}
	f.must(t, f.Until(time.Second, func() bool { return !answered() }), "no write is held")
	write := p.strict.held[slices.IndexFunc(p.strict.held, isWrite)].value
	if len(holders) == len(p.replicas) {
		f.must(t, f.Until(2*time.Second, func() bool { return p.strict.reported >= write.end }), "no report has the write")
	}
	f.Run(f.Between(10*moment, 20*moment))
	for _, s := range f.Servers {
		f.must(t, s.strict.file.last.has(write) == slices.Contains(holders, s), "the wrong files have the write")
		if s.arrives > f.Now {
			s.hangUp() // Otherwise it would read the write after the primary's end.
		}
	}
	f.must(t, write.toldAt == 0, "a client has seen a write that the primary's disk lacks")
}

// downtimes says for how long each machine is without power, the primary's first. A machine with 0 keeps running.
type downtimes [3]time.Duration

// TestPowerCutWhileAReplicaIsAhead cuts the power when replicas have a write that the primary's disk lacks. Each
// case runs one seed for every 25 of TestSeeds.
func TestPowerCutWhileAReplicaIsAhead(t *testing.T) {
	const brief, later, late = 100 * time.Millisecond, 5 * time.Second, 25 * time.Second
	for name, away := range map[string]downtimes{
		"primary returns at once":  {brief},
		"primary returns late":     {late},
		"all return together":      {brief, brief, brief},
		"all, primary first":       {brief, later, later},
		"all, primary long before": {brief, late, late},
		"all, primary late":        {late, brief, brief},
		"all, first replica late":  {brief, late, brief},
		"all, second replica late": {brief, brief, late},
	} {
		for holders := 1; holders <= 2; holders++ {
			for seed := *first; seed < *first+uint64(max(1, *seeds/25)); seed++ {
				t.Run(fmt.Sprintf("%s/%d ahead/seed %d", name, holders, seed), func(t *testing.T) {
					f := seededStrict(t, seed, false)
					for _, s := range f.Servers {
						s.logs, s.priority = true, 100
					}
					f.Run(f.Between(time.Second, 2*time.Second))
					f.overtakeDisk(t, f.Servers[0], f.Servers[1:1+holders])
					f.mustOutlast(t, away)
				})
			}
		}
	}
}

// mustOutlast cuts the power. Two machines must serve, and all three must rejoin, without an operator.
func (f *Fleet) mustOutlast(t *testing.T, away downtimes) {
	t.Helper()
	before := f.Servers[0].data
	for i, d := range away {
		if d > 0 {
			f.killServer(f.Servers[i], d+f.Between(0, syncset.Lease), withAll)
			f.killSentinel(target{n: f.Nodes[i], away: d + f.Between(0, syncset.Lease)})
		}
	}
	slices.Sort(away[:])
	f.writesFlow("the power cut", away[1]+15*time.Second)
	warns := func(n *node) bool {
		if !n.Alive() {
			return false
		}
		u, _ := n.mon.Usable(name(0))
		return strings.Contains(u.Warnings, warning.SyncDiverged.Code)
	}
	outside := func(s *server) bool { return !s.up || s.last.set.Index(s.run()) < 0 || s.members() < len(f.Servers) }
	for limit := f.Now + time.Minute; slices.ContainsFunc(f.Servers, outside); f.Run(lookEvery) {
		f.must(t, !slices.ContainsFunc(f.Nodes, warns), "a sentinel asks for a choice between histories")
		f.must(t, f.Now < limit, "a server does not rejoin")
	}
	f.mustSettle(t)
	f.writesFlow("the return of all", syncset.Lease)
	for _, s := range f.Servers {
		f.must(t, len(before.beyond(s.data)) == 0, s.addr()+" lacks an acknowledged write")
	}
	f.must(t, len(f.check.promises.forced) == 0, "FORCE was needed")
	f.must(t, f.check.promises.doubtedAt == 0, "HISTORY says that writes may be lost")
	for e := range f.check.exempted {
		// Unlike stock sentinels, ours wait for an absent member before they promote a server that has restarted.
		f.must(t, e == notInSync && away[0] > 0, "the run needs the exemption "+string(e))
	}
}
