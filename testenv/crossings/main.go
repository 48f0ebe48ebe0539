// Command crossings runs short trials of real fleets and clusters, until every mode, feature, kind of persistence,
// state and event has been combined with every other. Each such combination is a crossing. README.md says how
// to run it and how to read the result.
//
// features.go, states.go and events.go are the tables, and plan.go chooses their combinations. promises.go says what
// each combination must preserve. trial.go runs one combination, and checks.go checks the outcome. operator.go is the
// event of a random sequence: it takes the steps of steps.go on the disks of disks.go, and survey.go checks it.
// mistakes.go has the events in which that operator makes one mistake, which survey.go checks too.
// powercuts.go cuts the power of those disks while a replica is ahead of its primary's disk.
// foretold.go is the event that compares the answers of forecasts.go with the outcome of a failover, after faults that
// scenarios.go chooses from breakages.go. shards.go has the topology of a strict cluster, and shardevents.go the states
// and events specific to it. comparison.go runs a trial on the programs of references.go too, costs.go counts the harm
// that each suffers, and worse.go judges the difference. settings.go says where trials depart from the shipped files.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"valkey/testenv/lab"
	"valkey/testenv/part"
	"valkey/testenv/shipped"
)

// trialsAtOnce is the default of -parallel.
const trialsAtOnce = 5

type options struct {
	dir      string
	bin      string
	from     string
	valkey   string
	compare  bool
	only     string
	trials   string
	seed     uint64
	share    part.Part
	parallel int
	// breakages, if not 0, replaces the plan by that many trials of the event "breakage" (see foretold.go). round, if not
	// 0, runs only the trial with that number.
	breakages, round int
	// broken and lost, if not empty, say what those trials break and kill.
	broken, lost string
	limit        time.Duration
	list         bool
	shipped      shipped.Files
	// refused has the shipped lines that the programs in bin do not accept.
	refused    []string
	references []reference
}

func main() {
	var o options
	flag.StringVar(&o.dir, "dir", ".crossings", "where each run gets a folder, which keeps the trials that failed")
	flag.StringVar(&o.bin, "bin", "bin", "folder of the programs under test")
	flag.StringVar(&o.from, "from", "", "folder of the last release's programs")
	flag.StringVar(&o.valkey, "valkey", "", "folder of stock Valkey's programs, for -compare")
	flag.BoolVar(&o.compare, "compare", false, "run each trial on -valkey and -from too, and fail where -bin is worse")
	flag.StringVar(&o.only, "only", "", "only trials with all of these values, with commas between them")
	flag.StringVar(&o.trials, "trials", "", "file with the trials to run in place of a plan, one on each line")
	flag.Uint64Var(&o.seed, "seed", 1, "chooses the combinations and their victims")
	flag.Var(&o.share, "part", part.Usage)
	flag.IntVar(&o.parallel, "parallel", 0, "trials that run at once; 0 is 5, or 2 with -compare")
	flag.IntVar(&o.breakages, "breakages", 0, "run so many trials of the event breakage in place of a plan")
	flag.IntVar(&o.round, "round", 0, "with -breakages: run only the trial with this number")
	flag.StringVar(&o.broken, "break", "", "with -breakages: what to break, such as no-psync,link-cut@2+server-down")
	flag.StringVar(&o.lost, "lose", "", "with -breakages: what to kill: primary, machine-1, machine-2 or machine-3")
	flag.DurationVar(&o.limit, "limit", 0, "end the run after this time; 0 runs the whole plan")
	flag.BoolVar(&o.list, "list", false, "print the plan, and run nothing")
	debug.SetGCPercent(400) // Collect rarely: the heap is small, and the servers need the CPU.
	os.Exit(lab.Main("crossings", func(ctx context.Context) error { return run(ctx, o) }))
}

func run(ctx context.Context, o options) error {
	if o.parallel < 0 {
		return errors.New("-parallel must not be negative")
	}
	if o.compare && o.breakages != 0 {
		return errors.New("-compare and -breakages exclude each other")
	}
	planned, err := o.choose()
	if err != nil {
		return err
	}
	planned = part.Take(o.share, os.Stderr, "planned trials", planned)
	known, err := readExcuses(knownText, intendedText)
	if err != nil {
		return err
	}
	if o.list {
		for _, c := range planned {
			if c.scenario != nil {
				fmt.Println(c.label(), c.scenario)
			} else {
				fmt.Println(c)
			}
		}
		return nil
	}
	if o.shipped, err = shipped.Current(); err != nil {
		return err
	}
	if err := o.makeFolder(); err != nil {
		return err
	}
	defer removeIfClean(o)
	missing, err := findMissing(o)
	if err != nil {
		return err
	}
	if o.references, err = findReferences(ctx, o); err != nil {
		return err
	}
	r := report{options: o, known: known, planned: len(planned), began: time.Now(), out: os.Stdout}
	planned = slices.DeleteFunc(planned, func(c crossing) bool { return r.skip(c, missing) })
	r.collect(runTrials(ctx, o, planned), func(first result) (result, bool) {
		if ctx.Err() != nil {
			return result{}, false
		}
		again := o.try(ctx, first.crossing, first.folder+".again", first.heats)
		return again, ctx.Err() == nil
	})
	return errors.Join(r.finish(), ctx.Err())
}

// try runs a crossing, as a comparison if the run is one.
func (o options) try(ctx context.Context, c crossing, folder string, earlier []heat) result {
	if o.compare {
		return runComparison(ctx, o, c, folder, earlier)
	}
	return runTrial(ctx, o, c, folder)
}

func (o options) workers() int {
	if o.compare {
		return cmp.Or(o.parallel, comparedAtOnce)
	}
	return cmp.Or(o.parallel, trialsAtOnce)
}

// choose returns the trials of the run.
func (o options) choose() ([]crossing, error) {
	if o.trials == "" {
		candidates, err := selectCrossings(o.only)
		switch {
		case err != nil:
			return nil, err
		case o.compare:
			return planComparison(candidates, o.seed)
		case o.breakages != 0:
			return o.planBreakages(candidates)
		}
		return plan(candidates, o.seed), nil
	}
	if o.only != "" {
		return nil, errors.New("-trials and -only exclude each other")
	}
	text, err := os.ReadFile(o.trials)
	if err != nil {
		return nil, err
	}
	listed, err := parseTrials(string(text))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", o.trials, err)
	}
	return listed, nil
}

// makeFolder gives the run a folder, and makes all paths absolute, because processes start in folders of their own.
func (o *options) makeFolder() (err error) {
	for _, path := range []*string{&o.dir, &o.bin, &o.from, &o.valkey} {
		if *path == "" {
			continue
		}
		if *path, err = filepath.Abs(*path); err != nil {
			return err
		}
	}
	if err := os.MkdirAll(o.dir, 0o755); err != nil {
		return err
	}
	o.dir, err = os.MkdirTemp(o.dir, time.Now().UTC().Format("20060102-150405-"))
	return err
}

// removeIfClean removes the run's folder, unless a trial has left its logs there.
func removeIfClean(o options) {
	_ = os.Remove(o.library())
	_ = os.Remove(o.dir)
}

// runTrials yields the result of each trial that ends before the run does.
func runTrials(ctx context.Context, o options, planned []crossing) <-chan result {
	cancel := func() {}
	if o.limit > 0 {
		ctx, cancel = context.WithTimeout(ctx, o.limit)
	}
	queue := make(chan crossing, len(planned))
	for _, c := range planned {
		queue <- c
	}
	close(queue)
	results := make(chan result, len(planned))
	var workers sync.WaitGroup
	for range o.workers() {
		workers.Go(func() {
			for c := range queue {
				r := o.try(ctx, c, filepath.Join(o.dir, c.label()), nil)
				if ctx.Err() == nil || len(r.failures) > 0 {
					results <- r
				}
				if ctx.Err() != nil {
					return
				}
			}
		})
	}
	// This goroutine ends with the last worker.
	go func() {
		workers.Wait()
		cancel()
		close(results)
	}()
	return results
}
