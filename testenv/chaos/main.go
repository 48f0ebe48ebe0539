// Command chaos runs a real fleet in containers through faults, and checks what its clients saw. README.md says
// how to run it and how to read the result.
//
// The parts know little of each other. Package lab has containers and cut links, and package history the checkers.
// workload.go makes the requests, and trial.go is one run of any [fleet]. Only sentinels.go, faults.go, clients.go
// and unchanged.go know of Sentinel, and only cluster.go and clusterclients.go of clusters. The files whose names
// begin with shard make a strict cluster of several such fleets, and mover.go keeps its slots moving. settings.go has
// the configuration, and front.go the clients of a strict fleet's front ports. The files whose names begin with pair
// make two servers and a tie-breaker on disks that can lose power, and wipes.go has the writes that no disk has kept.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9/logging"

	"valkey/testenv/lab"
)

// The modes of a fleet.
const (
	strict  = "strict"
	async   = "async"
	cluster = "cluster"
	// strictCluster is strict shards under one group of sentinels.
	strictCluster = "strict-cluster"
	// pair is two strict servers that may serve alone, and three sentinels.
	pair = "pair"
)

var modes = []string{strict, async, cluster, strictCluster, pair}

type options struct {
	dir       string
	bin       string
	image     string
	valkey    string
	from      string
	mode      string
	faults    string
	minutes   float64
	seed      uint64
	downAfter time.Duration
	think     time.Duration
	loops     int
	always    bool
	demo      bool
}

func main() {
	var o options
	flag.StringVar(&o.dir, "dir", ".chaos", "where each run gets a folder for its logs and pictures")
	flag.StringVar(&o.bin, "bin", "bin", "folder of our static valkey-server and valkey-sentinel")
	flag.StringVar(&o.image, "image", "", "an image from `make image`, in place of -bin")
	flag.StringVar(&o.valkey, "valkey", "", "folder of other programs to run in place of ours")
	flag.StringVar(&o.from, "from", "", "folder of the programs that the fleet runs until its first rolling upgrade")
	flag.StringVar(&o.mode, "mode", "", strings.Join(modes, ", ")+" (default strict, and async with -valkey)")
	flag.StringVar(&o.faults, "faults", "", "only these faults, with commas between them")
	flag.Float64Var(&o.minutes, "minutes", 5, "for how long faults begin; 0 is each fault once")
	flag.Uint64Var(&o.seed, "seed", 1, "chooses the faults, their victims and the requests")
	flag.DurationVar(&o.downAfter, "down-after", 0, "the sentinels' down-after-milliseconds; 0 is the role's")
	flag.DurationVar(&o.think, "think", 10*time.Millisecond, "a client's longest pause between two requests")
	flag.IntVar(&o.loops, "io-threads", 1, "event loops of each server")
	flag.BoolVar(&o.always, "always", false, "appendfsync always under every fault, in place of everysec")
	flag.BoolVar(&o.demo, "demo", false, "isolate the primary in each mode; async must lose writes, and strict none")
	logging.Disable() // go-redis would log every lost connection.
	os.Exit(lab.Main("chaos", func(ctx context.Context) error { return chaos(ctx, o) }))
}

func (o *options) complete() error {
	if o.mode == "" {
		o.mode = strict
		if o.valkey != "" {
			o.mode = async
		}
	}
	switch {
	case !slices.Contains(modes, o.mode):
		return fmt.Errorf("the mode is one of %s, not %q", strings.Join(modes, ", "), o.mode)
	case o.valkey != "" && (o.isStrict() || o.demo):
		return errors.New("stock Valkey has no strict mode")
	case o.mode == pair && o.from != "":
		return errors.New("a pair cannot begin with other programs")
	case o.minutes < 0 || o.think < 0:
		return errors.New("the minutes and the pause must not be negative")
	}
	return nil
}

func (o *options) isStrict() bool { return o.hasFronts() || o.mode == strictCluster }

func (o *options) hasFronts() bool { return o.mode == strict || o.mode == pair }

func chaos(ctx context.Context, o options) error {
	if err := o.complete(); err != nil {
		return err
	}
	if o.demo {
		return demo(ctx, o)
	}
	r, err := runTrial(ctx, o)
	if err != nil {
		return err
	}
	fmt.Print(table(r))
	return r.failure()
}

// demo runs the same partition with asynchronous replication and in strict mode. The former loses writes, which also
// proves that the checks can fail.
func demo(ctx context.Context, o options) error {
	o.faults = isolatePrimary
	o.minutes = 0
	var results []*result
	for _, o.mode = range []string{async, strict} {
		r, err := runTrial(ctx, o)
		if err != nil {
			return err
		}
		results = append(results, r)
	}
	fmt.Print(table(results...))
	lossy := results[0]
	switch {
	case lossy.trouble != nil:
		return lossy.failure()
	case len(lossy.findings.Lost) == 0 || len(lossy.verdict.Illegal) == 0:
		return errors.New("the checks found no loss in async mode, so they prove nothing")
	}
	return results[1].failure()
}

// choose returns the faults named in the comma-separated list, or all faults if list is empty.
func choose(all []fault, list string) ([]fault, error) {
	if list == "" {
		return all, nil
	}
	var names []string
	for _, f := range all {
		names = append(names, f.name)
	}
	var chosen []fault
	for name := range strings.SplitSeq(list, ",") {
		i := slices.Index(names, name)
		if i < 0 {
			return nil, fmt.Errorf("no fault is called %q; there are %s", name, strings.Join(names, ", "))
		}
		chosen = append(chosen, all[i])
	}
	return chosen, nil
}
