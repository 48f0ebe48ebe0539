package discovery

import (
	"testing"
	"time"
)

func TestChoose(t *testing.T) {
	const now = 2 * time.Hour
	says := func(primary string, epoch uint64) view { return view{primary: primary, epoch: epoch, heardAt: now} }
	said := func(primary string, epoch uint64, ago time.Duration) view {
		return view{primary: primary, epoch: epoch, heardAt: now - ago, trouble: "lost"}
	}
	never := view{trouble: unasked}
	for name, c := range map[string]struct {
		views         []view
		current, want string
	}{
		"none has answered":          {[]view{never, never}, "", ""},
		"one is enough":              {[]view{never, says("a", 0), never}, "", "a"},
		"the highest epoch":          {[]view{says("a", 1), says("b", 2), says("a", 1)}, "a", "b"},
		"most within an epoch":       {[]view{says("a", 1), says("b", 1), says("b", 1)}, "a", "b"},
		"a tie changes nothing":      {[]view{says("a", 1), says("b", 1)}, "b", "b"},
		"nor in the other order":     {[]view{says("b", 1), says("a", 1)}, "b", "b"},
		"all are lost":               {[]view{said("b", 2, time.Hour), said("a", 1, time.Hour)}, "b", "b"},
		"only one that lags is left": {[]view{said("b", 2, time.Hour), says("a", 1), never}, "b", "b"},
		"the driver has just died":   {[]view{said("b", 2, viewMemory), says("a", 1), says("a", 1)}, "b", "b"},
		"the fleet was built afresh": {[]view{said("b", 2, viewMemory+1), says("a", 0), says("a", 0)}, "b", "a"},
	} {
		if got := choose(c.views, c.current, now); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
