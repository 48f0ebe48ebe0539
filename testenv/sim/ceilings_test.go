package sim

import (
	"cmp"
	"math"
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
	case *named != "", *only != "", *deny != "", *allStrict, *operated && *allKept:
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

	// A ceiling of highCeiling percent or more, plus the slack for chance, would allow all seeds of a short run. So a run
	// that exceeds it goes on to decisiveSeeds, where the usual share is so far below the ceiling that it needs no slack.
	highCeiling   = 70
	decisiveSeeds = 60
	// replaySeedsMax is the longest run that never goes on, since it is made to read particular seeds.
	replaySeedsMax = 5
)

// needsMoreSeeds reports whether a run of n seeds is above a high ceiling, and too short to blame more than chance.
func needsMoreSeeds(m mix, uses map[exemption]int, n int) bool {
	if m == customMix || n <= replaySeedsMax || n >= decisiveSeeds {
		return false
	}
	for e, used := range uses {
		if ceiling := ceilings[e][m]; ceiling >= highCeiling && 100*used > ceiling*n {
			return true
		}
	}
	return false
}

// usesMax returns how many of n seeds may need an exemption. It is a quantile of the binomial distribution, so a short
// run gets the slack that chance requires, and a long one is held close to the ceiling.
func usesMax(m mix, e exemption, n int) int {
	if m == customMix {
		return n
	}
	ceiling := cmp.Or(ceilings[e][m], rareCeiling)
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

func TestEveryCeilingCanFailAShortRun(t *testing.T) {
	const shortest = 13 // `make sim` runs this many fleets with kept sessions.
	for m := range customMix {
		for _, e := range exemptions {
			fails := func(percent int) bool {
				n := shortest
				for needsMoreSeeds(m, map[exemption]int{e: n * percent / 100}, n) {
					n++
				}
				return n*percent/100 > usesMax(m, e, n)
			}
			if ceiling := ceilings[e][m]; fails(ceiling) || !fails(100) || ceiling >= highCeiling && !fails(ceiling+10) {
				t.Errorf("mix %d: a short run misjudges %s, whose ceiling is %d%%", m, e, ceiling)
			}
		}
	}
}
