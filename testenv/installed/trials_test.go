//go:build dist

package installed

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/testenv/lab"
	"valkey/testenv/traffic"
)

// The defaults are those of `make dist-test`. `make bench-faults` raises them; docs/bench.md has the method.
var (
	faultCount      = flag.Int("faults", len(faultKinds), "number of faults under clients at their defaults")
	quickFaultCount = flag.Int("quick-faults", 3, "number of faults with a recovery time of 800 ms")
	kindPattern     = flag.String("kinds", "", "regular expression for the kinds of fault, such as 'kill|drop-front'")
	seed            = flag.Uint64("seed", 1, "seed for the order of the faults")
	timed           = flag.Bool("timed", false, "hold a kill to its shorter pause, which needs an idle machine")
	control         = flag.Bool("control", false, "give the role only strict mode and a front port, which should fail")
)

const (
	shippedRecoveryTime = 1500 * time.Millisecond
	crashPauseMax       = 300 * time.Millisecond
	// outageMax ends a fault from which the fleet does not recover.
	outageMax = 30 * time.Second
)

// trial is a series of single faults.
type trial struct {
	faults int
	// recoveryTime is the longest pause allowed, and crashPause the longest after a kill.
	recoveryTime, crashPause time.Duration
	// clientTimeout is 0 for the libraries' defaults.
	clientTimeout time.Duration
}

func needTrialTools(t *testing.T) {
	t.Helper()
	needPrograms(t, "nft", "ss", "ip")
	needLibraries(t)
}

// installExactlyOnce runs the role with that option, and with settings for the primary if there are any.
func installExactlyOnce(t *testing.T, primaryConfig map[string]string) *deployment {
	t.Helper()
	needTrialTools(t)
	s := newSite(t)
	if *control {
		s.vars.Strict, s.vars.FrontPort = true, roleFrontPort
	} else {
		s.vars.ExactlyOnce, s.vars.PrimaryConfig = true, primaryConfig
	}
	s.apply("the first run", true)
	return s.deployment()
}

func TestRoleUnderFaults(t *testing.T) {
	d := installExactlyOnce(t, nil)
	d.run(trial{faults: *faultCount, recoveryTime: shippedRecoveryTime, crashPause: crashPauseMax})
}

func TestRoleUnderQuickFaults(t *testing.T) {
	d := installExactlyOnce(t, map[string]string{"recover-within-milliseconds": "800"})
	d.run(trial{
		faults: *quickFaultCount, recoveryTime: 800 * time.Millisecond, crashPause: crashPauseMax, clientTimeout: time.Second,
	})
}

// drawKinds returns count kinds: each once, in the order of their list, and then in shuffled rounds.
func drawKinds(t *testing.T, random *rand.Rand, count int) (drawn []string) {
	t.Helper()
	pattern := regexp.MustCompile(*kindPattern)
	kinds := slices.DeleteFunc(slices.Clone(faultKinds), func(kind string) bool { return !pattern.MatchString(kind) })
	if len(kinds) == 0 {
		t.Fatalf("-kinds matches none of %v", faultKinds)
	}
	drawn = slices.Clone(kinds)
	for len(drawn) < count {
		for _, i := range random.Perm(len(kinds)) {
			drawn = append(drawn, kinds[i])
		}
	}
	return drawn[:count]
}

func (d *deployment) run(tr trial) {
	random := rand.New(rand.NewPCG(*seed, 0))
	kinds := drawKinds(d.t, random, tr.faults)
	d.awaitWhole()
	apps := startApplications(d.t, d.front.address(), d.front.password, tr.clientTimeout)
	results := map[string][]traffic.Outcome{}
	defer printSummary(results)
	const row = "%3v  %-12s  %-20s  %-27s %v  %-16s  %v\n"
	fmt.Fprintf(os.Stdout, row, "", "UTC", "fault", "victim", outcomeHeading, "of", "failovers")
	for i, kind := range kinds {
		f := d.prepare(kind, random)
		epoch := d.epoch()
		stopWatchdog := lab.WatchForStalls()
		apps.Check(d.t, "the preparation of "+kind)
		repair, err := f.strike()
		noError(d.t, err)
		began := time.Now()
		// The fault outlasts the recovery time and the pause, so that its end cannot be what restores service.
		if err := apps.AwaitService(began.Add(tr.recoveryTime), outageMax); err != nil {
			d.t.Errorf("while %s lasts, %v", kind, err)
		}
		noError(d.t, repair())
		d.awaitWhole()
		o := apps.Check(d.t, kind)
		results[kind] = append(results[kind], o)
		fmt.Fprintf(os.Stdout, row, i+1, began.UTC().Format("15:04:05.000"), kind, f.victim, columns(o), o.Client,
			d.epoch()-epoch)
		switch stall := stopWatchdog(); {
		case o.Pause <= tr.pauseMax(kind):
		case stall > lab.StallMax:
			fmt.Fprintf(os.Stdout, "!!! SKIPPED the pause of %s, since this machine stalled for %v\n", kind, stall)
		default:
			d.t.Errorf("the pause of %s is over %v", kind, tr.pauseMax(kind))
		}
	}
}

func (tr trial) pauseMax(kind string) time.Duration {
	if *timed && strings.HasPrefix(kind, "kill-") {
		return tr.crashPause
	}
	return tr.recoveryTime
}

// printSummary adds up the outcomes of each kind, and of all.
func printSummary(results map[string][]traffic.Outcome) {
	fmt.Fprintf(os.Stdout, "\n%-26s times %s     median\n", "", outcomeHeading)
	var all []traffic.Outcome
	for _, kind := range slices.Sorted(maps.Keys(results)) {
		printSum(kind, results[kind])
		all = append(all, results[kind]...)
	}
	if len(all) > 0 {
		printSum("all", all)
	}
}

func printSum(name string, outcomes []traffic.Outcome) {
	sum := columns(traffic.Sum(outcomes...))
	var pauses []time.Duration
	for _, o := range outcomes {
		pauses = append(pauses, o.Pause)
	}
	slices.Sort(pauses)
	fmt.Fprintf(os.Stdout, "%-26s %5d %v %7d ms\n", name, len(outcomes), sum, pauses[len(pauses)/2].Milliseconds())
}
