package sim

import (
	"errors"
	"strings"
	"testing"
)

// mix is the kind of fleets that a run of TestSeeds draws.
type mix int

const (
	plainMix    mix = iota // no flag
	operatedMix            // -operated
	keptMix                // -kept
	// customMix is any other choice of flags. It has neither known failures nor ceilings.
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

// failure is a seed that fails a check.
type failure struct {
	mix   mix
	seed  uint64
	check rule
}

// knownFailures describes the faults that are understood and not fixed. Most changes to the sentinels or the simulator
// give a seed another story, so a seed that passes proves no fix: replay it at the commit that added its row.
var knownFailures = map[failure]string{
	{plainMix, 5301, hasLeader}: "a second voter of three stops while the vote of the first is being moved, and the " +
		"joint configuration has no majority until one of them returns",
	{plainMix, 6188, oldAnswers}: "a reinstalled sentinel knows only a former primary's address, which another " +
		"fleet's replica has taken; CKQUORUM says no-group until the others have corrected that server",
	{keptMix, 734512911, oneAnswer}: "all machines but one begin anew, and fail over to a server outside the " +
		"survivor's in-sync set; its data may be another fleet's, so CKQUORUM asks for a choice with sync-diverged",
}

// knownFault returns the description of a seed's failure, or "" if there is no failure or it is a new one.
func knownFault(m mix, seed uint64, err error) string {
	if err == nil {
		return ""
	}
	check, _, _ := strings.Cut(err.Error(), ":")
	return knownFailures[failure{m, seed, rule(check)}]
}

func TestKnownFailureExcusesNoOther(t *testing.T) {
	for f, fault := range knownFailures {
		same, other := errors.New(string(f.check)+": details"), errors.New(string(equalLedgers)+": details")
		if got := knownFault(f.mix, f.seed, same); got != fault {
			t.Errorf("%+v is described as %q", f, got)
		}
		if knownFault(f.mix, f.seed, other) != "" || knownFault(customMix, f.seed, same) != "" {
			t.Errorf("%+v excuses another check, or another kind of fleet", f)
		}
	}
}
