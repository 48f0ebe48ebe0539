package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

// comparedAtOnce is the default of -parallel in a comparison, where each trial is up to three fleets.
const comparedAtOnce = 2

// compared lists the features, states and events of a comparison: those that a trial can bring about on Valkey.
var compared = []string{
	"loops", "tls", "eviction", "expiry",
	healthy, machineDown, "long-sync", "long-load", nearlyFull, smallContainer, "slow-disk", fullDisk, tightDisk,
	crash, "quick-restart", editedRestart, "partition", "crash-twice", "stall-twice", "failover", "pause",
	"late-replica", "restart-all", slotMove,
}

// planComparison chooses the trials of a comparison.
func planComparison(candidates []crossing, seed uint64) ([]crossing, error) {
	candidates = slices.DeleteFunc(candidates, func(c crossing) bool {
		if c.feature.name == "loops" && !c.mode.isStrict() {
			return true // Valkey's I/O threads spin, so several servers with them starve a small machine.
		}
		return !slices.Contains(compared, c.feature.name) || !slices.Contains(compared, c.state.name) ||
			!slices.Contains(compared, c.event.name)
	})
	if len(candidates) == 0 {
		return nil, errors.New("the comparison has no such trial; testenv/crossings/README.md lists its values")
	}
	return cover(candidates, crossing.comparedMeetings, seed), nil
}

// comparedMeetings is like meetings for a comparison, which has no time for all pairs. It asks for every value, and for
// the pairs on which the costs depend most. Other pairs vary with the seed.
func (c crossing) comparedMeetings() []meeting {
	all := []meeting{{string(c.mode)}}
	if c.mode != strictCluster {
		all = append(all, meeting{string(c.mode), c.event.name}, meeting{string(c.mode), c.state.name})
	}
	if c.mode.isStrict() { // The meetings below count only where Valkey takes part.
		return append(all, meeting{string(strict), c.feature.name})
	}
	all = append(all, meeting{c.feature.name}, meeting{string(c.manner)})
	if c.repeats() && c.isSteady() { // A fault could double writes by itself, and hide what the event does.
		all = append(all, meeting{c.event.name, string(c.manner)})
	}
	if c.state.name == tightDisk || c.state.name == fullDisk {
		all = append(all, meeting{c.state.name, string(c.persistence)})
	}
	if c.state.name == tightDisk && c.event.harm == isolatesPrimary { // A server with writes of its own needs a full sync.
		all = append(all, meeting{c.state.name, string(c.persistence), "divergence"})
	}
	return all
}

// runComparison runs a crossing on ours and on the references, and judges it together with its earlier heats. A cost
// that is clearly higher in the very first heat gets a second one at once, since chance can do that.
func runComparison(ctx context.Context, o options, c crossing, folder string, earlier []heat) result {
	began := time.Now()
	res := result{crossing: c, folder: folder, heats: earlier}
	if err := os.Mkdir(folder, 0o755); err != nil {
		res.failures = []failure{{checkSetup, err}}
		return res
	}
	for {
		h := runHeat(ctx, o, c, filepath.Join(folder, fmt.Sprint(len(res.heats)+1, "-")))
		res.heats = append(res.heats, h)
		res.failures = judge(c, res.heats)
		if len(res.heats) > 1 || len(res.failures) == 0 || len(h[ours].failures) > 0 {
			break
		}
	}
	if len(res.failures) == 0 && len(res.uncompared()) == 0 {
		_ = os.RemoveAll(folder) // A folder that stays does no harm.
	}
	res.took = time.Since(began)
	return res
}

// runHeat runs all programs at the same time, so that they meet the same load. Their folders begin with prefix.
func runHeat(ctx context.Context, o options, c crossing, prefix string) heat {
	programs := append(o.referencesFor(c), reference{ours, o.bin, nil})
	results := make([]result, len(programs))
	var running sync.WaitGroup
	for i, p := range programs {
		own := o
		own.bin, own.refused = p.bin, p.refused
		running.Go(func() { results[i] = runTrial(ctx, own, c, prefix+p.name) })
	}
	running.Wait()
	h := heat{}
	for i, p := range programs {
		h[p.name] = results[i]
	}
	return h
}

// uncompared returns the references that have taken part, but have completed no heat.
func (r result) uncompared() (names []string) {
	if len(r.heats) == 0 {
		return nil
	}
	for name := range r.heats[0] {
		if name != ours && !slices.ContainsFunc(r.heats, func(h heat) bool { return h[name].costs != nil }) {
			names = append(names, name)
		}
	}
	return names
}

// lines describes how each of the programs has fared.
func (h heat) lines() (lines []string) {
	for _, name := range slices.Sorted(maps.Keys(h)) {
		res := h[name]
		if res.costs == nil {
			lines = append(lines, fmt.Sprintf("%-7s  did not complete: %v", name, res.failures))
			continue
		}
		parts := []string{fmt.Sprintf("%-7s  %v", name, res.costs)}
		for _, f := range res.failures {
			parts = append(parts, "fails "+string(f.check))
		}
		lines = append(lines, strings.Join(slices.Compact(parts), ", "))
	}
	return lines
}
