package main

import (
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"valkey/configs"
	"valkey/testenv/ha"
)

// fleetLoad is a run of valkey-benchmark.
type fleetLoad struct {
	name, options string
	command       []string
}

var (
	setCommand = []string{"SET", "key:__rand_int__", "__data__"}
	getCommand = []string{"GET", "key:__rand_int__"}
	// countCommand counts a visit, as a rate limiter does.
	countCommand = []string{
		"EVAL", "local visits = server.call('INCR', KEYS[1]); server.call('EXPIRE', KEYS[1], 60); return visits",
		"1", "visits:__rand_int__",
	}
)

// fleetLoads is in an order in which each GET finds the values that an earlier SET has written.
var fleetLoads = []fleetLoad{
	{"SET, pipeline 16", "-c 50 -P 16 -d 64 -r 100000", setCommand},
	{"GET, pipeline 16", "-c 50 -P 16 -r 100000", getCommand},
	{"SET, 50 clients", "-c 50 -d 64 -r 100000", setCommand},
	{"GET, 50 clients", "-c 50 -r 100000", getCommand},
	{"a script, 50 clients", "-c 50 -r 100000", countCommand},
	{"SET, one client", "-c 1 -d 64 -r 100000", setCommand},
	{"GET, one client", "-c 1 -r 100000", getCommand},
	{"a connection for each SET", "-c 10 -k 0 -d 64 -r 100000", setCommand},
	{"SET of 100 KB", "-c 10 -d 100000 -r 50", setCommand},
	{"GET of 100 KB", "-c 10 -r 50", getCommand},
}

// entrances holds the options by which valkey-benchmark reaches our fleet, and theirs.
type entrances [2][]string

// access prepares the entrances of two fleets that have yet to start.
type access func(r *rig, ours, theirs *ha.Fleet) (entrances, error)

// throughProxies leads to the TCP port of our front port, and to an HAProxy before their primary.
func throughProxies(r *rig, ours, theirs *ha.Fleet) (entrances, error) {
	proxy := r.newProcess()
	r.server = newProcess(theirs.Servers[0].Port())
	err := r.startProxy(proxy, haproxyConfig, "haproxy", "-db", "-f")
	return entrances{{"-p", strconv.Itoa(ours.Front.Port())}, {"-p", strconv.Itoa(proxy.Port())}}, err
}

// throughSocket leads to the Unix socket of our front port, and straight to their primary.
func throughSocket(r *rig, ours, theirs *ha.Fleet) (entrances, error) {
	socket := filepath.Join(r.dir, "front.sock")
	ours.Options.FrontArguments = []string{"--unixsocket", socket}
	return entrances{{"-s", socket}, {"-p", strconv.Itoa(theirs.Servers[0].Port())}}, nil
}

// compareFleets prints a table of rates: of our fleet with the settings for exactly once, and of an asynchronous fleet
// of -theirs.
func (by access) compareFleets(ctx context.Context, r *rig) error {
	if r.theirs == "" {
		fmt.Printf("%-20s SKIPPED: it needs -theirs\n", r.title)
		return nil
	}
	everysec, err := r.fleetRates(ctx, by, "everysec")
	if err != nil {
		return err
	}
	always, err := r.fleetRates(ctx, by, "always")
	if err != nil {
		return err
	}
	fmt.Printf("%s:\n\n", r.title)
	fmt.Print("| work | requests/s | ÷ Valkey's fleet | with `appendfsync always` | ÷ Valkey's fleet |\n",
		"|---|--:|--:|--:|--:|\n")
	for i, l := range fleetLoads {
		fmt.Printf("| %s | %s | %s |\n", l.name, everysec[i], always[i])
	}
	return nil
}

// rates holds the median requests a second of both fleets.
type rates struct{ ours, theirs float64 }

func (r rates) String() string { return fmt.Sprintf("%.0f | %.2f", r.ours, r.ours/r.theirs) }

// fleetRates starts both fleets with the given appendfsync, and measures each of fleetLoads.
func (r *rig) fleetRates(ctx context.Context, by access, fsync string) (all []rates, err error) {
	const downAfter = 5 * time.Second // as in the role and the chart
	lines := "save \"\"\nappendonly yes\nappendfsync " + fsync + "\n"
	ours, err := ha.Create(filepath.Join(r.dir, "ours-"+fsync), ha.Options{
		Servers: r.ours, Sentinels: r.ours, DownAfter: downAfter, Strict: true, Shipped: true,
		Lines: configs.ExactlyOnceServer + lines, SentinelLines: configs.ExactlyOnceSentinel,
	})
	theirs, theirErr := ha.Create(filepath.Join(r.dir, "theirs-"+fsync), ha.Options{
		Servers: r.theirs, Sentinels: r.theirs, DownAfter: downAfter, Lines: lines,
	})
	if err = errors.Join(err, theirErr); err != nil {
		return nil, err
	}
	to, err := by(r, ours, theirs)
	if err != nil {
		return nil, err
	}
	for _, f := range []*ha.Fleet{ours, theirs} {
		defer f.Kill(syscall.SIGKILL, f.All()...) //nolint:errcheck // they may have ended
		if err := f.Start(f.All()...); err != nil {
			return nil, err
		}
		if _, err := (&side{fleet: f}).healthy(ctx); err != nil {
			return nil, err
		}
	}
	for _, l := range fleetLoads {
		measured, err := l.measure(ctx, r, to)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", l.name, err)
		}
		all = append(all, measured)
	}
	return all, nil
}

// measure sends the load to our fleet and to theirs by turns. Each run has as many requests as the one before has got
// through in a second. The first rounds only find that number.
func (l fleetLoad) measure(ctx context.Context, r *rig, to entrances) (rates, error) {
	const trials, requestsMin = 2, 1000
	seen := [2][]float64{{0}, {0}}
	for round := range trials + r.rounds {
		for turn := range to {
			i := (round + turn) % len(to)
			rate, err := l.send(ctx, r.generator(), to[i], max(int(seen[i][round]), requestsMin))
			if err != nil {
				return rates{}, err
			}
			seen[i] = append(seen[i], rate)
		}
	}
	return rates{median(seen[0][1+trials:]), median(seen[1][1+trials:])}, nil
}

// send returns the requests a second that the generator reports.
func (l fleetLoad) send(ctx context.Context, generator string, entrance []string, requests int) (float64, error) {
	args := slices.Concat(entrance, []string{"--csv", "-n", strconv.Itoa(requests)}, strings.Fields(l.options), l.command)
	out, err := exec.CommandContext(ctx, generator, args...).CombinedOutput()
	if err != nil {
		return 0, fmt.Errorf("%w: %s", err, out)
	}
	lines := strings.Split(strings.TrimSpace(string(out)), "\n") // Warnings and the headings come first.
	row, err := csv.NewReader(strings.NewReader(lines[len(lines)-1])).Read()
	if err != nil || len(row) < 2 {
		return 0, fmt.Errorf("the generator reports no rate: %s", out)
	}
	return strconv.ParseFloat(row[1], 64)
}
