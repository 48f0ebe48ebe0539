// Command benchha measures failovers of a local fleet: three sentinels, a primary and two replicas. It runs this
// repository's programs and, given a second folder of binaries, those in turn. docs/bench.md says how to read the
// figures.
//
// Start reading at round, which measures one failure.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"valkey/testenv/ha"
)

type options struct {
	ours, theirs           string
	rounds                 int
	downAfter              time.Duration
	only                   string
	idle                   time.Duration
	port                   int
	primaries              int
	shards                 int
	recoverWithin          time.Duration
	clusterPort            int
	keys, sessions, writes int

	megabytes, rate, segments int
	outage                    time.Duration
}

func main() {
	var o options
	flag.StringVar(&o.ours, "ours", "bin", "folder of our valkey-server and valkey-sentinel")
	flag.StringVar(&o.theirs, "theirs", "", "folder of others to compare with")
	flag.IntVar(&o.rounds, "n", 20, "failures of each kind")
	flag.DurationVar(&o.downAfter, "down-after", time.Second, "silence after which a sentinel finds a server down")
	flag.StringVar(&o.only, "only", strings.Join(kinds, ","), "what to measure; strict is every kind of that mode")
	flag.DurationVar(&o.idle, "idle", 30*time.Second, "how long to watch idle sentinels")
	flag.IntVar(&o.port, "port", 23000, "the first of the ports that front and mass use")
	flag.IntVar(&o.clusterPort, "cluster-port", 7101, "the first of the ports of a cluster's nodes")
	flag.IntVar(&o.primaries, "primaries", 200, "how many mass starts, each with a replica")
	flag.IntVar(&o.shards, "shards", 100, "how many the front port of front-shards-idle serves")
	flag.DurationVar(&o.recoverWithin, "recover-within", 1500*time.Millisecond, "their recovery time; 0 is none")
	flag.IntVar(&o.keys, "keys", 1_000_000, "how many keys undo has")
	flag.IntVar(&o.sessions, "sessions", 10, "the percentage of those that it restores")
	flag.IntVar(&o.writes, "writes", 50, "the writes between its AOF's last rewrite and the accident, per 100 keys")
	flag.IntVar(&o.megabytes, "megabytes", 200, "the data of an archived fleet")
	flag.IntVar(&o.rate, "rate", 5, "its writes, in MB/s")
	flag.IntVar(&o.segments, "segments", 3600, "the seconds of those that archive-restore replays")
	flag.DurationVar(&o.outage, "outage", 5*time.Minute, "how long archive-outage lacks S3")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := bench(ctx, o); err != nil {
		fmt.Fprintln(os.Stderr, "benchha:", err)
		os.Exit(1)
	}
}

// side is one of the sets of binaries that are compared, with its fleet and its measurements, keyed by report row.
type side struct {
	name    string
	fleet   *ha.Fleet
	figures map[string][]float64
}

// kinds lists the measurements that run by default, in order.
var kinds = []string{"crash", "leader", "manual", "coordinated", "discovery", "idle", "http",
	strictPrefix + "crash", strictPrefix + "replica", strictPrefix + "hung-replica", strictPrefix + "coordinated"}

// measurements maps the names that -only accepts to the functions that run them.
type measurements map[string]func(context.Context, options) error

// extras lists the measurements that run only when -only names them. Each starts its own processes.
var extras = withFrontRows(measurements{
	"crash-after": crashAfter, "mass": mass, "pause": pauses, "undo": undo, "front-crowd": frontCrowd,
	"fleets":           frontRow{"fleets", compareFleets}.run,
	"primary-cpu":      frontRow{"primary-cpu", comparePrimaryCPU}.run,
	"pair":             frontRow{"pair", comparePairs}.run,
	"cluster-crash-5":  onCluster("cluster-crash-5", clusterNodes, "cluster-node-timeout 5000\n", clusterCrash),
	"cluster-crash-15": onCluster("cluster-crash-15", clusterNodes, "cluster-node-timeout 15000\n", clusterCrash),
	"cluster-failover": onCluster("cluster-failover", clusterNodes, "", clusterFailover),
	"migrate":          onCluster("migrate", clusterNodes, "save \"\"\n", clusterMigrate),
	"cluster-idle":     onCluster("cluster-idle", idleClusterNodes, "", clusterIdle),
	"shard-crash":      shardCrash, "shard-silent": shardSilent, "shard-move": shardMove, "shard-rate": shardRate,
	"front-shard":       frontRow{"front-shard", compareOneShard}.run,
	"front-shards":      frontRow{"front-shards", compareShards}.run,
	"front-shards-idle": frontRow{"front-shards-idle", idleShards}.run,
	"archive-disaster":  withArchive("archive-disaster", (*archiveSite).disasters),
	"archive-outage":    withArchive("archive-outage", (*archiveSite).outageOfS3),
	"archive-cpu":       withArchive("archive-cpu", (*archiveSite).cost),
	"archive-memory":    withArchive("archive-memory", (*archiveSite).memory),
	"archive-restore":   withArchive("archive-restore", (*archiveSite).restores),
})

// strictPrefix marks the kinds that run in strict mode, which only our programs have.
const strictPrefix = "strict-"

func bench(ctx context.Context, o options) error {
	if o.rounds < 1 {
		return errors.New("there must be a round")
	}
	only := strings.Split(o.only, ",")
	for _, k := range only {
		if !slices.Contains(kinds, k) && k != "strict" && extras[k] == nil {
			all := slices.Concat(kinds, slices.Sorted(maps.Keys(extras)))
			return fmt.Errorf("nothing is called %s; there are %s", k, strings.Join(all, ", "))
		}
	}
	for _, kind := range only {
		if extra := extras[kind]; extra != nil {
			if err := extra(ctx, o); err != nil {
				return fmt.Errorf("%s: %w", kind, err)
			}
		}
	}
	for _, kind := range kinds {
		mode, _, _ := strings.Cut(kind, "-")
		if !slices.Contains(only, kind) && !slices.Contains(only, mode) {
			continue
		}
		if err := compare(ctx, o, kind); err != nil {
			return fmt.Errorf("%s: %w", kind, err)
		}
	}
	return nil
}

// compare runs one kind of measurement on the sides in turn, with a separate fleet for each.
func compare(ctx context.Context, o options, kind string) error {
	if kind == "http" {
		return measureHTTP(ctx, o)
	}
	sides := []*side{{name: "ours", figures: map[string][]float64{}}}
	bins := []string{o.ours}
	failure, strict := strings.CutPrefix(kind, strictPrefix)
	if o.theirs != "" && !strict {
		sides, bins = append(sides, &side{name: "theirs", figures: map[string][]float64{}}), append(bins, o.theirs)
	}
	for i, s := range sides {
		dir, err := os.MkdirTemp("", "valkey-ha-")
		if err != nil {
			return err
		}
		s.fleet, err = ha.Create(dir, ha.Options{Servers: bins[i], Sentinels: bins[i], DownAfter: o.downAfter,
			Strict: strict})
		if err != nil {
			return err
		}
		defer func() {
			_ = s.fleet.Kill(syscall.SIGKILL, s.fleet.All()...)
			_ = os.RemoveAll(dir)
		}()
		if err := s.fleet.Start(s.fleet.All()...); err != nil {
			return err
		}
	}
	rounds := o.rounds
	switch kind {
	case "discovery":
		rounds = discoveryRounds
	case "idle":
		rounds = 1
	}
	for n := range rounds {
		for i := range sides {
			s := sides[(i+n)%len(sides)] // The sides take turns to go first.
			var err error
			switch failure {
			case "replica":
				err = s.loseReplica(ctx, syscall.SIGKILL)
			case "hung-replica":
				err = s.loseReplica(ctx, syscall.SIGSTOP)
			case "discovery":
				err = s.discovery(ctx)
			case "idle":
				err = s.idle(ctx, o.idle)
			default:
				err = s.round(ctx, o, failure, n)
			}
			if err != nil {
				return fmt.Errorf("%s: %w\n%s", s.name, err, logs(s.fleet))
			}
		}
	}
	report(kind, sides)
	return nil
}

// logBytes is how much of a log a failure shows.
const logBytes = 1500

// logs returns the end of each sentinel's log.
func logs(f *ha.Fleet) string {
	var b strings.Builder
	for _, n := range f.Sentinels {
		text, _ := os.ReadFile(f.Log(n))
		fmt.Fprintf(&b, "--- %s\n%s", n.Name, text[max(len(text)-logBytes, 0):])
	}
	return b.String()
}

func (s *side) add(row string, v float64) { s.figures[row] = append(s.figures[row], v) }

// report prints medians and worst values.
func report(kind string, sides []*side) {
	var rows []string
	for row := range sides[0].figures {
		rows = append(rows, row)
	}
	slices.Sort(rows)
	for _, row := range rows {
		fmt.Printf("%-20s %-36s", kind, row)
		for _, s := range sides {
			v := slices.Sorted(slices.Values(s.figures[row]))
			fmt.Printf("  %s %9.1f (worst %.1f, n=%d)", s.name, median(v), worst(row, v), len(v))
		}
		fmt.Println()
	}
}

func median(values []float64) float64 {
	v := slices.Sorted(slices.Values(values))
	return (v[(len(v)-1)/2] + v[len(v)/2]) / 2
}

// worst returns the worst of the sorted values v: the largest, or the smallest for a rate.
func worst(row string, v []float64) float64 {
	if strings.Contains(row, "requests/s") || strings.Contains(row, "MB/s") {
		return v[0]
	}
	return v[len(v)-1]
}
