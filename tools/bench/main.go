// Command bench puts load on a server and prints what it costs: requests per second, the server's CPU time per
// operation, the slowest replies, memory per key, and the longest stall while the keyspace grows. Given other servers,
// it runs all in turn and prints the ratios. docs/bench.md says how to read the figures.
//
// The load generator is one thread over epoll (load.go), so that it takes as little as possible of the machine that it
// shares with the server. Start reading at measure.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/testenv"
)

type options struct {
	ours, theirs string
	redis        string
	reps         int
	seconds      float64
	keys, fill   int
	clients      int
	valueBytes   int
	only         string
	match        *regexp.Regexp
	server       string
	shortVectors bool
	all          bool
}

// span is the length of one speed run.
func (o options) span() time.Duration { return time.Duration(o.seconds * float64(time.Second)) }

func main() {
	if slices.Contains(os.Args, emptyFlag) {
		fmt.Fprintln(os.Stderr, "bench:", serveEmpty())
		os.Exit(1)
	}
	var o options
	flag.StringVar(&o.ours, "ours", "bin", "folder of our valkey-server")
	flag.StringVar(&o.theirs, "theirs", "", "folder of another valkey-server to compare with")
	flag.StringVar(&o.redis, "redis", "", "folder of a redis-server to compare with")
	flag.IntVar(&o.reps, "reps", 3, "repetitions, interleaved; the median counts")
	flag.Float64Var(&o.seconds, "seconds", 2, "length of one speed run")
	flag.IntVar(&o.keys, "keys", 1_000_000, "keys of a speed run, and documents to rank")
	flag.IntVar(&o.fill, "fill", 5_000_000, "keys of the memory and growth run")
	flag.IntVar(&o.clients, "clients", 50, "connections")
	flag.IntVar(&o.valueBytes, "value", 64, "bytes of a value")
	flag.StringVar(&o.only, "only",
		"speed,memory,users,tracking,scripts,tls,commands,slopes,snapshots,loading,strict,cluster,bloom,json,search,"+
			"ranking,hotkeys,library,cores,compression,shapes,sweep,vectors",
		"what to measure; compaction and collector are for our server alone")
	flag.BoolVar(&o.shortVectors, "short-vectors", false, "a fifth of the vectors: one minute instead of five")
	flag.BoolVar(&o.all, "all", false, "print every row of the sweep, not only the worst")
	match := flag.String("match", "",
		"of scripts, commands, slopes, loading, shapes and sweep, the rows that an expression finds")
	flag.StringVar(&o.server, "server", "--io-threads 1", "arguments for both servers")
	flag.Parse()
	var err error
	if o.match, err = regexp.Compile(*match); err == nil {
		err = bench(o)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

// side is one of the servers that are compared, with the figures of its runs by row.
type side struct {
	name string
	path string
	// rows lists the row names, in the order in which they were first measured.
	rows    []string
	figures map[string][]float64
}

func newSide(name, dir, program string) *side {
	return &side{name: name, path: filepath.Join(dir, program), figures: map[string][]float64{}}
}

func bench(o options) error {
	if min(o.reps, o.clients, o.keys, o.fill, o.valueBytes) < 1 || max(o.keys, o.fill) > keysMax {
		return fmt.Errorf("counts must be positive, and at most %d keys", int64(keysMax))
	}
	sides := []*side{newSide("ours", o.ours, "valkey-server")}
	if o.theirs != "" {
		sides = append(sides, newSide("Valkey", o.theirs, "valkey-server"))
	}
	if o.redis != "" {
		sides = append(sides, newSide("Redis", o.redis, "redis-server"))
	}
	if strings.Contains(o.only, "speed") {
		self, err := os.Executable()
		if err != nil {
			return err
		}
		sides = append(sides, newSide(emptySide, filepath.Dir(self), filepath.Base(self)))
	}
	fmt.Printf("%s/%s, %d CPUs, %d clients, %d keys (fill %d), %d-byte values, %d runs of %.1f s, server %s\n",
		runtime.GOOS, runtime.GOARCH, runtime.NumCPU(), o.clients, o.keys, o.fill, o.valueBytes, o.reps, o.seconds, o.server)
	for rep := range o.reps {
		for i := range sides {
			s := sides[(i+rep)%len(sides)] // Each repetition starts with a different side.
			if err := measure(o, s, rep); err != nil {
				return err
			}
		}
	}
	if len(sides[0].rows) > 0 {
		fmt.Print(report(sides))
	}
	if strings.Contains(o.only, "sweep") {
		if err := benchSweep(o, sides); err != nil {
			return err
		}
	}
	if strings.Contains(o.only, "vectors") {
		return benchVectors(o)
	}
	return nil
}

// measure runs every selected kind of benchmark once on side s, each on a fresh server.
func measure(o options, s *side, rep int) error {
	if s.name == emptySide {
		return withServer(o, s.path, func(srv *testenv.Server) error { return measureSpeed(o, s, srv) },
			emptyFlag, strconv.Itoa(o.valueBytes))
	}
	for _, kind := range []struct {
		name string
		run  func() error
	}{
		{"speed", func() error {
			return withServer(o, s.path, func(srv *testenv.Server) error { return measureSpeed(o, s, srv) })
		}},
		{"users", func() error {
			return withServer(o, s.path, func(srv *testenv.Server) error { return measureUsers(o, s, srv, rep) })
		}},
		{"hotkeys", func() error {
			return withServer(o, s.path, func(srv *testenv.Server) error { return measureHotKeys(o, s, srv, rep) })
		}},
		{"tracking", func() error {
			return withServer(o, s.path, func(srv *testenv.Server) error { return measureTracking(o, s, srv, rep) })
		}},
		{"scripts", func() error {
			return withServer(o, s.path, func(srv *testenv.Server) error { return measureScripts(o, s, srv) })
		}},
		{"tls", func() error { return measureTLS(o, s) }},
		{"shapes", func() error { return measureShapes(o, s) }},
		{"commands", func() error { return measureCommands(o, s) }},
		{"slopes", func() error { return measureSlopes(o, s) }},
		{"loading", func() error { return measureLoading(o, s) }},
		{"strict", func() error { return measureStrict(o, s, rep) }},
		{"compression", func() error { return measureCompression(o, s, rep) }},
		{"cluster", func() error { return measureCluster(o, s) }},
		{"library", func() error { return measureLibrary(o, s, rep) }},
		{"bloom", func() error { return measureBloom(o, s) }},
		{"json", func() error { return measureJSON(o, s) }},
		{"search", func() error { return measureSearch(o, s) }},
		{"ranking", func() error { return measureRanking(o, s) }},
		{"cores", func() error { return measureCores(o, s) }},
		{"collector", func() error { return measureCollector(o, s) }},
		{"compaction", func() error {
			return withServer(o, s.path, func(srv *testenv.Server) error { return measureCompaction(s, srv) },
				"--activedefrag", "yes", "--active-defrag-ignore-bytes", "1mb", "--active-defrag-threshold-lower", "5")
		}},
		{"snapshots", func() error {
			return withServer(o, s.path, func(srv *testenv.Server) error { return measureSnapshots(o, s, srv) },
				"--repl-diskless-sync-delay", "0")
		}},
		{"memory", func() error {
			return withServer(o, s.path, func(srv *testenv.Server) error { return measureGrowth(o, s, srv) })
		}},
	} {
		if !strings.Contains(o.only, kind.name) {
			continue
		}
		if err := kind.run(); err != nil {
			return err
		}
	}
	return nil
}

func withServer(o options, path string, f func(*testenv.Server) error, more ...string) error {
	path, err := filepath.Abs(path)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "valkey-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // what stays in a temporary folder does not matter to a measurement
	srv, err := testenv.Run(path, dir, append(strings.Fields(o.server), more...)...)
	if err != nil {
		return err
	}
	defer srv.Kill()
	return f(srv)
}

func measureSpeed(o options, s *side, srv *testenv.Server) error {
	if err := fill(srv.Addr, o.keys, o.valueBytes); err != nil {
		return err
	}
	for _, p := range []int{1, 16, 128} {
		for _, c := range []command{set(o.valueBytes), get(o.valueBytes)} {
			l := load{addr: srv.Addr, command: c, clients: o.clients, pipeline: p, keys: o.keys}
			res, cpu, err := l.cost(o, srv)
			if err != nil {
				return err
			}
			name := fmt.Sprintf("%s, pipeline %d: ", c.words[0], p)
			s.add(name+"requests/s", float64(res.requests)/res.took.Seconds())
			s.add(name+"CPU µs/op", cpu)
			s.add(name+"p99.9 ms", float64(res.percentile(0.999).Microseconds())/1e3)
		}
	}
	return nil
}

// cost runs the load, and returns its result and the server's CPU time per request in µs.
func (l *load) cost(o options, srv *testenv.Server) (res *result, cpu float64, err error) {
	before, err1 := testenv.CPUTime(srv.PID())
	res, err = l.run(o.span())
	after, err2 := testenv.CPUTime(srv.PID())
	if err := errors.Join(err, err1, err2); err != nil {
		return nil, 0, fmt.Errorf("%s at pipeline %d: %w", l.command.words[0], l.pipeline, err)
	}
	return res, micros(after-before) / float64(res.requests), nil
}

func micros(d time.Duration) float64 { return float64(d.Nanoseconds()) / 1e3 }

func measureGrowth(o options, s *side, srv *testenv.Server) error {
	probe, err := startProbe(srv.Addr)
	if err != nil {
		return err
	}
	before, err1 := testenv.ResidentBytes(srv.PID())
	err = fill(srv.Addr, o.fill, o.valueBytes)
	after, err2 := testenv.ResidentBytes(srv.PID())
	stall, err3 := probe.stop()
	s.add("resident bytes a key", float64(after-before)/float64(o.fill))
	s.add("longest stall while growing, ms", float64(stall.Microseconds())/1e3)
	return errors.Join(err, err1, err2, err3)
}

func (s *side) add(row string, v float64) {
	if s.figures[row] == nil {
		s.rows = append(s.rows, row)
	}
	s.figures[row] = append(s.figures[row], v)
}

// report returns a Markdown table of our medians and their ratios to those of the other sides.
func report(sides []*side) string {
	var b strings.Builder
	ours, others := sides[0], sides[1:]
	fmt.Fprintf(&b, "| %-48s | %10s |", "work", ours.name)
	for _, s := range others {
		fmt.Fprintf(&b, " %8s |", "÷ "+s.name)
	}
	b.WriteString("\n|---" + strings.Repeat("|--:", len(sides)) + "|\n")
	for _, row := range ours.rows {
		figure := median(ours.figures[row])
		fmt.Fprintf(&b, "| %-48s | %10.2f |", row, figure)
		for _, s := range others {
			ratio := "–"
			if theirs := s.figures[row]; theirs != nil {
				ratio = fmt.Sprintf("%.2f", figure/median(theirs))
			}
			fmt.Fprintf(&b, " %8s |", ratio)
		}
		b.WriteByte('\n')
	}
	return b.String()
}

func median(v []float64) float64 {
	v = slices.Sorted(slices.Values(v))
	return (v[(len(v)-1)/2] + v[len(v)/2]) / 2
}
