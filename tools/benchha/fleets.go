package main

import (
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"os"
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

// A route leads valkey-benchmark to a fleet's primary.
type route int

const (
	ourPort     route = iota // the TCP port of our front port
	ourSocket                // its Unix socket
	theirProxy               // an HAProxy before their primary
	theirServer              // their primary itself, as clients that ask the sentinels reach it
)

// entrances holds the options of valkey-benchmark for each route.
type entrances [][]string

// rates holds the median requests a second of one load on each route.
type rates []float64

// fleetRuns is the number of times that new fleets are measured. Runs differ more than the rounds within one.
const fleetRuns = 3

// compareFleets prints a table of rates for each appendfsync: of our fleet with the settings for exactly once, and of
// an asynchronous fleet of -theirs.
func compareFleets(ctx context.Context, r *rig) error {
	if r.theirs == "" {
		fmt.Printf("%-20s SKIPPED: it needs -theirs\n", r.title)
		return nil
	}
	for _, fsync := range []string{"everysec", "always"} {
		byLoad := make([]runRates, len(fleetLoads))
		for range fleetRuns {
			run, err := r.fleetRates(ctx, fsync)
			if err != nil {
				return err
			}
			for i, measured := range run {
				byLoad[i] = append(byLoad[i], measured)
			}
		}
		fmt.Printf("%s, with appendfsync %s:\n\n", r.title, fsync)
		fmt.Println("| work | 1,000 requests/s | ÷ Valkey behind HAProxy | ÷ Valkey without a proxy |",
			"the same over the Unix socket |")
		fmt.Println("|---|--:|--:|--:|--:|")
		for i, l := range fleetLoads {
			fmt.Println(fleetRow(l.name, byLoad[i]))
		}
		fmt.Println()
	}
	return nil
}

// fleetRow gives the range of each figure over the runs. The two sides of a ratio are from the same run.
func fleetRow(name string, runs runRates) string {
	return fmt.Sprintf("| %s | %s | %s | %s | %s |", name, runs.thousands(ourPort),
		runs.ratio(ourPort, theirProxy), runs.ratio(ourPort, theirServer), runs.ratio(ourSocket, theirServer))
}

// runRates holds the rates of one load in each run.
type runRates []rates

func (runs runRates) thousands(on route) string {
	return runs.spread(1, func(r rates) float64 { return r[on] / 1000 })
}

func (runs runRates) ratio(ours, theirs route) string {
	return runs.spread(2, func(r rates) float64 { return r[ours] / r[theirs] })
}

func (runs runRates) spread(digits int, figure func(rates) float64) string {
	var values []float64
	for _, run := range runs {
		values = append(values, figure(run))
	}
	return fmt.Sprintf("%.*f–%.*f", digits, slices.Min(values), digits, slices.Max(values))
}

// fleetPair is our fleet with the settings for exactly once, and an asynchronous fleet of -theirs.
type fleetPair struct {
	ours, theirs *ha.Fleet
	// socket is the path of our front port's Unix socket.
	socket string
}

// withFleets runs both fleets with the given appendfsync while it calls use.
func (r *rig) withFleets(ctx context.Context, fsync string, use func(fleetPair) error) error {
	const downAfter = 5 * time.Second // as in the role and the chart
	dir, err := os.MkdirTemp(r.dir, fsync)
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // the rig's folder goes in the end
	socket := filepath.Join(dir, "front.sock")
	lines := "save \"\"\nappendonly yes\nappendfsync " + fsync + "\n"
	ours, err := ha.Create(filepath.Join(dir, "ours"), ha.Options{
		Servers: r.ours, Sentinels: r.ours, DownAfter: downAfter, Strict: true, Shipped: true,
		Lines: configs.ExactlyOnceServer + lines, SentinelLines: configs.ExactlyOnceSentinel,
		FrontArguments: []string{"--unixsocket", socket},
	})
	theirs, theirErr := ha.Create(filepath.Join(dir, "theirs"), ha.Options{
		Servers: r.theirs, Sentinels: r.theirs, DownAfter: downAfter, Lines: lines,
	})
	if err = errors.Join(err, theirErr); err != nil {
		return err
	}
	for _, f := range []*ha.Fleet{ours, theirs} {
		defer f.Kill(syscall.SIGKILL, f.All()...) //nolint:errcheck // they may have ended
		if err := f.Start(f.All()...); err != nil {
			return err
		}
		if _, err := (&side{fleet: f}).healthy(ctx); err != nil {
			return err
		}
	}
	return use(fleetPair{ours, theirs, socket})
}

// fleetRates measures each of fleetLoads on new fleets.
func (r *rig) fleetRates(ctx context.Context, fsync string) (all []rates, err error) {
	err = r.withFleets(ctx, fsync, func(f fleetPair) error {
		proxy := r.newProcess()
		// Linux divides the CPU among sessions first, and each of a fleet's processes has its own. In ours, HAProxy would
		// share a part with the generator, which our front port does not.
		proxy.child.Detached = true
		r.server = newProcess(f.theirs.Servers[0].Port())
		if err := r.startProxy(proxy, haproxyConfig, "haproxy", "-db", "-f"); err != nil {
			return err
		}
		if err := await(ctx, watchMax, proxy.answers); err != nil {
			return err
		}
		to := entrances{
			ourPort:     {"-p", strconv.Itoa(f.ours.Front.Port())},
			ourSocket:   {"-s", f.socket},
			theirProxy:  {"-p", proxy.port},
			theirServer: {"-p", r.server.port},
		}
		for _, l := range fleetLoads {
			measured, err := l.measure(ctx, r, r.generator(), to)
			if err != nil {
				return fmt.Errorf("%s: %w", l.name, err)
			}
			all = append(all, measured)
		}
		return nil
	})
	return all, err
}

// measure sends the load over the routes by turns.
func (l fleetLoad) measure(ctx context.Context, r *rig, generator string, to entrances) (rates, error) {
	return medianTurns(len(to), r.rounds, func(on route, requests int) (turn, error) {
		rate, err := l.send(ctx, generator, to[on], requests)
		return turn{rate: rate, figure: rate}, err
	})
}

// turn is the result of one run of a load on one route: its requests a second, and the figure to report.
type turn struct{ rate, figure float64 }

// medianTurns lets the routes take turns, and returns the median figure of each. A turn has as many requests as the one
// before on its route has got through in a second. The first rounds only find that number.
func medianTurns(routes, rounds int, take func(on route, requests int) (turn, error)) (medians rates, err error) {
	const trials, requestsMin = 2, 1000
	last, counted := make([]turn, routes), make([][]float64, routes)
	for round := range trials + rounds {
		for place := range routes {
			i := (round + place) % routes
			if last[i], err = take(route(i), max(int(last[i].rate), requestsMin)); err != nil {
				return nil, err
			}
			if round >= trials {
				counted[i] = append(counted[i], last[i].figure)
			}
		}
	}
	for _, values := range counted {
		medians = append(medians, median(values))
	}
	return medians, nil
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
