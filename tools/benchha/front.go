package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// frontRounds limits the rounds of each front port measurement.
const frontRounds = 5

// frontRow is a measurement of a front port that keeps sessions.
type frontRow struct {
	name    string
	measure func(context.Context, *rig) error
}

// frontRows lists the measurements that -only front runs. Each can also be selected by its name.
var frontRows = []frontRow{
	{"front-50", comparison{unpipelined, []ratio{{serverCPU, direct}, {requestRate, plain}}}.measure},
	{"front-500", comparison{manyClients, []ratio{{serverCPU, direct}}}.measure},
	{"front-twemproxy", comparison{unpipelined, []ratio{{bothCPU, twemproxy}}}.measure},
	{"front-pipeline", comparison{pipelined, []ratio{{bothCPU, haproxy}, {requestRate, plain}}}.measure},
	{"front-one", comparison{oneClient, []ratio{{requestRate, haproxy}}}.measure},
	{"front-large", comparison{largeValues, []ratio{{bothCPU, haproxy}}}.measure},
	{"front-neighbours", neighbours},
	{"front-memory", idleMemory},
	{"front-pause", failoverPause},
}

// withFrontRows adds each of frontRows to table, and "front" for all of them.
func withFrontRows(table measurements) measurements {
	for _, row := range frontRows {
		table[row.name] = row.run
	}
	table["front"] = func(ctx context.Context, o options) error {
		for _, row := range frontRows {
			if err := row.run(ctx, o); err != nil {
				return fmt.Errorf("%s: %w", row.name, err)
			}
		}
		return nil
	}
	return table
}

// run measures the row on a fresh set of processes.
func (row frontRow) run(ctx context.Context, o options) error {
	dir, err := os.MkdirTemp("", "valkey-ha-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // a temporary folder that stays does no harm
	r := &rig{options: o, title: row.name, dir: dir}
	r.rounds = min(r.rounds, frontRounds)
	defer func() { kill(r.processes...) }()
	err = row.measure(ctx, r)
	if missing, ok := errors.AsType[*exec.Error](err); ok {
		fmt.Printf("%-20s SKIPPED: %s is not installed\n", row.name, missing.Name)
		return nil
	}
	return err
}

// The ways to reach a server.
const (
	kept      = "kept"  // The front port with --keep-sessions.
	plain     = "plain" // The front port without --keep-sessions.
	direct    = "direct"
	haproxy   = "haproxy"
	twemproxy = "twemproxy"
)

const (
	// HAProxy gets one thread, as the front port has by default.
	haproxyConfig = `global
  nbthread 1
  maxconn 1000
defaults
  mode tcp
  timeout connect 1s
  timeout client 1m
  timeout server 1m
listen primary
  bind %s
  server one %s
`
	twemproxyConfig = `primary:
  listen: %s
  redis: true
  servers:
   - %s:1
`
)

// rig holds the processes that one frontRow is measured on.
type rig struct {
	options
	title, dir       string
	processes        []*process
	server, sentinel *process
}

// way is a route to the rig's server, with the figures measured through it. Its process is a proxy, or the server
// itself for direct.
type way struct {
	*side
	*process
}

// newProcess returns a process on the rig's next port.
func (r *rig) newProcess() *process {
	p := newProcess(r.port + len(r.processes))
	r.processes = append(r.processes, p)
	return p
}

// open starts a server, its sentinel, and the named routes to the server: proxies, or a direct connection.
func (r *rig) open(ctx context.Context, names ...string) (ways []way, err error) {
	r.server, r.sentinel = r.newProcess(), r.newProcess()
	if err := errors.Join(
		r.server.startServer(r.dir, r.ours),
		r.sentinel.startSentinel(r.dir, r.options, "sentinel monitor m 127.0.0.1 "+r.server.port+" 1\n"),
	); err != nil {
		return nil, err
	}
	if err := await(ctx, watchMax, r.server.answers); err != nil {
		return nil, err
	}
	for _, name := range names {
		p, err := r.startWay(name)
		if err != nil {
			return nil, err
		}
		if err := await(ctx, watchMax, p.answers); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		ways = append(ways, way{&side{name: name, figures: map[string][]float64{}}, p})
	}
	return ways, nil
}

func (r *rig) startWay(name string) (*process, error) {
	if name == direct {
		return r.server, nil
	}
	p := r.newProcess()
	switch name {
	case kept:
		return p, r.startFront(p, "--keep-sessions")
	case plain:
		return p, r.startFront(p)
	case haproxy:
		return p, r.startProxy(p, haproxyConfig, "haproxy", "-db", "-f")
	default:
		statistics := r.newProcess() // This only reserves a port for twemproxy's statistics.
		return p, r.startProxy(p, twemproxyConfig, "nutcracker", "-a", "127.0.0.1", "-s", statistics.port, "-c")
	}
}

func (r *rig) startFront(p *process, more ...string) error {
	return p.start(r.dir, filepath.Join(r.ours, "valkey-sentinel"),
		append([]string{"front", "--sentinels", r.sentinel.Addr, "--name", "m", "--port", p.port}, more...)...)
}

// startProxy writes a configuration file from the template config, and runs program with that file as its last
// argument.
func (r *rig) startProxy(p *process, config, program string, args ...string) error {
	path, err := exec.LookPath(program)
	if err != nil {
		return err
	}
	file := filepath.Join(r.dir, program+".conf")
	if err := os.WriteFile(file, fmt.Appendf(nil, config, p.Addr, r.server.Addr), 0o644); err != nil {
		return err
	}
	return p.start(r.dir, path, append(args, file)...)
}

// generator returns the path of valkey-benchmark, from -theirs if that is given.
func (r *rig) generator() string { return filepath.Join(cmp.Or(r.theirs, r.ours), "valkey-benchmark") }

// byTurns measures every way once per round, rotating which goes first, and prints the figures.
func (r *rig) byTurns(ways []way, measure func(way) error) error {
	for n := range len(ways) * r.rounds {
		w := ways[(n+n/len(ways))%len(ways)]
		if err := measure(w); err != nil {
			return fmt.Errorf("%s: %w", w.name, err)
		}
	}
	var sides []*side
	for _, w := range ways {
		sides = append(sides, w.side)
	}
	report(r.title, sides)
	return nil
}

// ratio asks for a figure of the first route to the server, divided by the same figure of the route named against.
type ratio struct{ figure, against string }

func (r *rig) printRatios(ways []way, ratios ...ratio) {
	for _, each := range ratios {
		other := ways[slices.IndexFunc(ways, func(w way) bool { return w.name == each.against })]
		_, figure, _ := strings.Cut(each.figure, " ")
		figure, _, _ = strings.Cut(figure, ", ") // Drop the unit, since a ratio has none.
		r.print(fmt.Sprintf("%s, %s ÷ %s", figure, ways[0].name, other.name),
			median(ways[0].figures[each.figure])/median(other.figures[each.figure]))
	}
}

// print shows a row's result.
func (r *rig) print(what string, v float64) { fmt.Printf("%-20s => %-48s %.2f\n", r.title, what, v) }
