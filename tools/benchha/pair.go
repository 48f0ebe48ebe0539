package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"valkey/configs"
	"valkey/testenv"
	"valkey/testenv/ha"
)

var pairLoads = []fleetLoad{
	{"SET, one client", "-c 1 -d 64 -r 100000", setCommand},
	{"SET, 50 clients", "-c 50 -d 64 -r 100000", setCommand},
}

// The routes of comparePairs.
const (
	pairedPort   route = iota // the front port of our pair
	pairedServer              // its primary itself
	lonePort                  // the front port of a pair whose replica is down
	loneServer                // its primary itself
	stockServer               // the primary of their pair
)

// comparePairs prints the write rates of our pair, with both servers and with one, beside an asynchronous pair of
// -theirs.
func comparePairs(ctx context.Context, r *rig) error {
	if r.theirs == "" {
		fmt.Printf("%-20s SKIPPED: it needs -theirs\n", r.title)
		return nil
	}
	byLoad := make([]runRates, len(pairLoads))
	for range fleetRuns {
		run, err := r.pairRates(ctx)
		if err != nil {
			return err
		}
		for i, measured := range run {
			byLoad[i] = append(byLoad[i], measured)
		}
	}
	fmt.Println("| work | servers | 1,000 requests/s | ÷ Valkey's pair | the same without the front port |")
	fmt.Println("|---|---|--:|--:|--:|")
	for i, l := range pairLoads {
		row := func(servers string, port, server route) {
			runs := byLoad[i]
			fmt.Printf("| %s | %s | %s | %s | %s |\n", l.name, servers, runs.thousands(port),
				runs.ratio(port, stockServer), runs.ratio(server, stockServer))
		}
		row("both", pairedPort, pairedServer)
		row("one, alone", lonePort, loneServer)
	}
	return nil
}

// pairRates starts the three fleets, and measures each of pairLoads.
func (r *rig) pairRates(ctx context.Context) (all []rates, err error) {
	const downAfter = 5 * time.Second // as in the role and the chart
	const lines = "save \"\"\nappendonly yes\nappendfsync everysec\n"
	dir, err := os.MkdirTemp(r.dir, "pair")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // the rig's folder goes in the end
	ours := ha.Options{
		Servers: r.ours, Sentinels: r.ours, DownAfter: downAfter, Strict: true, Pair: true, Shipped: true,
		Lines: configs.ExactlyOnceServer + lines, SentinelLines: configs.ExactlyOnceSentinel,
	}
	paired, err1 := ha.Create(filepath.Join(dir, "paired"), ours)
	lone, err2 := ha.Create(filepath.Join(dir, "lone"), ours)
	theirs, err3 := ha.Create(filepath.Join(dir, "theirs"), ha.Options{
		Servers: r.theirs, Sentinels: r.theirs, DownAfter: downAfter, Size: 2, Lines: lines,
	})
	if err := errors.Join(err1, err2, err3); err != nil {
		return nil, err
	}
	for _, f := range []*ha.Fleet{paired, lone, theirs} {
		defer f.Kill(syscall.SIGKILL, f.All()...) //nolint:errcheck // they may have ended
		if err := f.Start(f.All()...); err != nil {
			return nil, err
		}
		if _, err := (&side{fleet: f}).healthy(ctx); err != nil {
			return nil, err
		}
	}
	if err := leaveAlone(ctx, lone); err != nil {
		return nil, err
	}
	at := func(n *ha.Node) []string { return []string{"-p", strconv.Itoa(n.Port())} }
	to := entrances{
		pairedPort: at(paired.Front), pairedServer: at(paired.Servers[0]),
		lonePort: at(lone.Front), loneServer: at(lone.Servers[0]), stockServer: at(theirs.Servers[0]),
	}
	before, err := inSyncSet(paired)
	if err != nil {
		return nil, err
	}
	for _, l := range pairLoads {
		measured, err := l.measure(ctx, r, r.generator(), to)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", l.name, err)
		}
		all = append(all, measured)
	}
	after, err := inSyncSet(paired)
	if err == nil && after != before {
		err = errors.New("the pair has changed its in-sync set, so not every write went to both servers")
	}
	return all, err
}

// leaveAlone kills a pair's replica, and returns when the primary takes writes without it.
func leaveAlone(ctx context.Context, f *ha.Fleet) error {
	if err := f.Kill(syscall.SIGKILL, f.Servers[1]); err != nil {
		return err
	}
	return testenv.Poll(ctx, testenv.Patience, func() error {
		_, err := ha.Ask(f.Servers[0], testenv.Patience, "SET", "alone", 1)
		return err
	})
}

// inSyncSet returns the number of the set that a fleet's first server has.
func inSyncSet(f *ha.Fleet) (string, error) {
	info, err := ha.Info(f.Servers[0], "replication")
	return info["sync_set"], err
}
