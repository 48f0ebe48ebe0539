package core

import (
	"cmp"
	"testing"
	"time"
)

func TestDumpAge(t *testing.T) {
	file := func(made, modified int64) FileAge {
		return FileAge{Made: time.Unix(made, 0), Modified: time.Unix(modified, 0)}
	}
	large := file(150, 160)
	large.Bytes = 8 << 20
	// Unless a case says otherwise, the base is from second 100. The last write to the AOF is from second 200.
	for name, c := range map[string]struct {
		facts DumpFacts
		want  DumpAge
	}{
		"saved before the last write": {DumpFacts{Dump: file(150, 152)}, Continued},
		"saved after the last write":  {DumpFacts{Dump: file(300, 300)}, MaybeNewer},
		"later, at a known position":  {DumpFacts{Dump: file(300, 300), Included: true}, Continued},
		"earlier, but further on":     {DumpFacts{Dump: file(150, 150), Ahead: true}, MaybeNewer},
		"saved at a shutdown":         {DumpFacts{Dump: file(300, 300), Logged: LogWasPrefix}, Continued},
		"the AOF has lost its end":    {DumpFacts{Dump: file(150, 150), Logged: LogWasLonger}, MaybeNewer},
		"the AOF was off":             {DumpFacts{Dump: file(150, 150), Logged: LogWasOff}, MaybeNewer},
		"the AOF was turned on later": {DumpFacts{Dump: file(50, 50), Logged: LogWasOff}, Continued},
		"a tie":                       {DumpFacts{Dump: file(200, 200)}, MaybeNewer},
		"a tie while the AOF was on":  {DumpFacts{Dump: file(200, 200), Logged: LogHadOtherBase}, Continued},
		"a copy of a recent dump":     {DumpFacts{Dump: file(150, 153)}, MaybeNewer},
		"a slow save":                 {DumpFacts{Dump: large}, Continued},
		"an old backup":               {DumpFacts{Dump: file(50, 300)}, Placed},
		"a copy of the whole folder":  {DumpFacts{Dump: file(50, 201), Base: file(100, 200)}, Continued},
		"a copy of the AOF":           {DumpFacts{Dump: file(150, 150), Base: file(100, 200)}, MaybeNewer},
	} {
		c.facts.Base = cmp.Or(c.facts.Base, file(100, 100))
		c.facts.LogModified = time.Unix(200, 0)
		if got := c.facts.Age(); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
