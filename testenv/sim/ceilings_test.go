package sim

import (
	"cmp"
	"math"
	"regexp"
	"strconv"
	"testing"
)

// mix is the kind of fleets that a run of TestSeeds draws.
type mix int

const (
	plainMix    mix = iota // no flag
	operatedMix            // -operated
	keptMix                // -kept
	// customMix is any other choice of flags. It has no ceilings.
	customMix
)

func chosenMix() mix {
	switch {
	case *named != "", *only != "", *deny != "", *allStrict, *allPairs, *operated && *allKept:
		return customMix
	case *operated:
		return operatedMix
	case *allKept:
		return keptMix
	}
	return plainMix
}

// ceilings has the percentage of seeds that may need an exemption, among plain, operated and kept fleets. Each is about
// one and a half times the usual share. Without them, a fault that hides behind an exemption would fail no run.
var ceilings = map[exemption][customMix]int{
	dataGone:        {2, 5, 7},
	stockElects:     {2, 1, 2},
	votesElsewhere:  {1, 2, 1},
	neverHeard:      {1, 2, 2},
	bootedApart:     {2, 2, 1},
	guestGroup:      {6, 2, 4},
	newerElsewhere:  {11, 4, 10},
	heldBack:        {2, 1, 2},
	voidedByForce:   {2, 8, 8},
	notInSync:       {6, 36, 36},
	forked:          {2, 2, 4},
	historyChosen:   {2, 1, 4},
	lossUnseen:      {1, 1, 2},
	allDestroyed:    {6, 39, 26},
	strictOff:       {1, 6, 2},
	noReceipts:      {1, 1, 31},
	pointLacking:    {1, 1, 14},
	lineBroken:      {1, 1, 70},
	pastLimit:       {1, 1, 6},
	receiptsExpired: {1, 1, 29},
	twoCrashes:      {1, 1, 4},
}

const (
	// rareCeiling is the percentage for the exemptions that ceilings does not list.
	rareCeiling = 1
	// falseAlarms is the chance that a range of seeds fails, for an exemption whose true share equals its ceiling.
	falseAlarms = 1e-4

	// The slack for chance would let a short run exceed a ceiling many times over, or allow all of its seeds. So a run
	// that exceeds one goes on until it no longer does, or to decisiveSeeds. Only there can it fail, so looking after each
	// seed adds no false alarms.
	decisiveSeeds = 60
	// At decisiveSeeds, the usual share is so far below a ceiling of highCeiling percent or more that it needs no slack.
	highCeiling = 70
	// replaySeedsMax is the longest run that never goes on, since it is made to read particular seeds.
	replaySeedsMax = 5
)

// needsMoreSeeds reports whether a run of n seeds is above a ceiling, and too short to blame more than chance. Plain
// fleets need no more, since `make sim` runs enough of them. Neither does a single use, which nearly every run has.
func needsMoreSeeds(m mix, uses map[exemption]int, n int) bool {
	if m == plainMix || m == customMix || n <= replaySeedsMax || n >= decisiveSeeds {
		return false
	}
	for e, used := range uses {
		if used > 1 && 100*used > ceilingOf(m, e)*n {
			return true
		}
	}
	return false
}

func ceilingOf(m mix, e exemption) int { return cmp.Or(ceilings[e][m], rareCeiling) }

// usesMax returns how many of n seeds may need an exemption. It is a quantile of the binomial distribution, so a short
// run gets the slack that chance requires, and a long one is held close to the ceiling.
func usesMax(m mix, e exemption, n int) int {
	if m == customMix {
		return n
	}
	ceiling := ceilingOf(m, e)
	if ceiling >= highCeiling && n >= decisiveSeeds {
		return n * ceiling / 100
	}
	share := float64(ceiling) / 100
	// The chance of exactly k uses is kept as a logarithm, since it underflows in a long run.
	logExactly, atMost := float64(n)*math.Log1p(-share), 0.0
	for k := range n {
		atMost += math.Exp(logExactly)
		if atMost > 1-falseAlarms {
			return k
		}
		logExactly += math.Log(float64(n-k) / float64(k+1) * share / (1 - share))
	}
	return n
}

func TestCeilingsFitTheLengthOfTheRun(t *testing.T) {
	for n, want := range map[int]int{1: 1, 25: 4, 200: 9, 100_000: 1119} {
		if got := usesMax(operatedMix, exemption("unlisted"), n); got != want {
			t.Errorf("%d of %d seeds may need a rare exemption, want %d", got, n, want)
		}
	}
}

// numberIn returns the number in the first group of a pattern, which a file must match.
func numberIn(t *testing.T, file, pattern string) int {
	t.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(read(t, file))
	if match == nil {
		t.Fatalf("%s has nothing like %s", file, pattern)
	}
	n, err := strconv.Atoi(match[1])
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// seedsOfCI returns how many fleets of a mix CI simulates for each change.
func seedsOfCI(t *testing.T, m mix) int {
	t.Helper()
	flags := map[mix]string{operatedMix: " -operated", keptMix: " -kept"}
	all := numberIn(t, "../../.ci/run", `make sim SEED=1 SEEDS="\$\(\$full && echo \d+ \|\| echo (\d+)\)"`)
	oneIn := numberIn(t, "../../Makefile", `\n\t\$\(call fleets,(\d+)\)`+flags[m]+`\n`)
	return (all + oneIn - 1) / oneIn
}

func TestEveryCeilingBitesInCI(t *testing.T) {
	// A share must fail if it is this many points above its ceiling.
	const excess, excessOverHigh = 30, 10
	for m := range customMix {
		shortest := seedsOfCI(t, m)
		for _, e := range exemptions {
			fails := func(percent int) bool {
				n := shortest
				for needsMoreSeeds(m, map[exemption]int{e: n * percent / 100}, n) {
					n++
				}
				return n*percent/100 > usesMax(m, e, n)
			}
			ceiling := ceilingOf(m, e)
			tooMany := ceiling + excess
			if ceiling >= highCeiling {
				tooMany = ceiling + excessOverHigh
			}
			for percent, want := range map[int]bool{ceiling: false, tooMany: true, 100: true} {
				if fails(percent) != want {
					t.Errorf("mix %d, %d seeds: a share of %d%% for %s, whose ceiling is %d%%, fails: %t",
						m, shortest, percent, e, ceiling, !want)
				}
			}
		}
	}
}
