package insync

import (
	"strings"
	"testing"
	"time"
)

func TestNoSpare(t *testing.T) {
	for name, c := range map[string]struct {
		change func(v *scene)
		warns  bool
	}{
		"three others":           {func(*scene) {}, false},
		"one of them is gone":    {func(v *scene) { v.b.Answers = false }, false},
		"and one has priority 0": {func(v *scene) { v.b.Answers, v.d.Shunned = false, true }, true},
		"or lacks the directive": {func(v *scene) { v.b.Answers, v.d.Report.Min = false, 0 }, true},
		"or the minimum is two":  {func(v *scene) { v.b.Answers, v.a.Report.Min = false, 2 }, true},
		"one asks for three":     {func(v *scene) { v.b.Report.Min = 3 }, false},
		"all ask for three": {func(v *scene) {
			for _, s := range v.spares() {
				s.Report.Min = 3
			}
		}, true},
	} {
		v := newScene()
		v.a.Report.Leased = true
		c.change(v)
		if w := v.NoSpare(); w.Found() != c.warns {
			t.Errorf("%s: the warning is %q", name, w)
		}
	}
}

func TestSlowMemberIsNamed(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		delays []time.Duration
		want   string
	}{
		"not measured":    {nil, ""},
		"both are quick":  {[]time.Duration{0, 40 * ms}, ""},
		"both are remote": {[]time.Duration{70 * ms, 90 * ms}, ""},
		"one is slow":     {[]time.Duration{ms, 200 * ms}, "of c:1 take"},
	} {
		v := newScene()
		v.a.Report.Leased = true
		v.a.Report.Delays = c.delays
		if w := v.Slow(); w.Found() != (c.want != "") || !strings.Contains(w.String(), c.want) {
			t.Errorf("%s: the warning is %q", name, w)
		}
	}
}
