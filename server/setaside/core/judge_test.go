package core

import (
	"testing"

	"valkey/protocol/syncset"
)

// data returns a Data whose last in-sync set has the number given in set. A trailing "-" on set means that the data has
// left strict mode since. id is its current replication id.
func data(t *testing.T, set, ancestry string, offset int64, id string, earlier ...Span) Data {
	t.Helper()
	d := Data{Offset: offset, Histories: append([]Span{{id, offset}}, earlier...)}
	if set == "" {
		return d
	}
	text := set + ";a:1,run,data,0.0.0"
	if last := len(set) - 1; set[last] == '-' {
		text = set[:last]
	}
	var err error
	if d.Last, err = syncset.ParseSet(text); err != nil {
		t.Fatal(err)
	}
	if d.Ancestry, err = syncset.ParseAncestry(ancestry, d.Last.Number); err != nil {
		t.Fatal(err)
	}
	return d
}

func TestJudge(t *testing.T) {
	const none = "0.0.0"
	member, async := data(t, "1.a.3", none, 1000, "A"), data(t, "", "", 1000, "A")
	alone := data(t, "1.a.3-", none+";1.a.3@600", 1000, "A")
	with := func(d Data, change func(*Data)) Data { change(&d); return d }
	for name, c := range map[string]struct {
		own, next Data
		want      Verdict
	}{
		"empty":   {with(async, func(d *Data) { d.Empty = true }), data(t, "", "", 5, "B"), Verdict{}},
		"damaged": {with(member, func(d *Data) { d.Damaged = true }), member, Verdict{Reason: Damaged}},

		"behind":              {async, data(t, "", "", 2000, "A"), Verdict{}},
		"behind a failover":   {async, data(t, "", "", 2000, "B", Span{"A", 1000}), Verdict{}},
		"ahead of a failover": {async, data(t, "", "", 2000, "B", Span{"A", 900}), Verdict{Unprotected, 100}},
		"ahead by pings": {
			with(async, func(d *Data) { d.Idle = 100 }), data(t, "", "", 900, "A"), Verdict{},
		},
		"another history": {async, data(t, "", "", 2000, "B"), Verdict{Reason: Unrelated}},
		"restarted, then written": {
			data(t, "", "", 1000, "C", Span{"A", 800}), data(t, "", "", 2000, "B", Span{"A", 900}), Verdict{Unprotected, 200},
		},

		"strict failover":        {member, data(t, "1.a.4", none, 950, "B", Span{"A", 900}), Verdict{}},
		"strict restore":         {member, data(t, "1.a.3", none, 1020, "B"), Verdict{}},
		"failover, then a claim": {member, data(t, "2.a.1", none+";1.a.4@950", 990, "C"), Verdict{}},
		"claim that reaches":     {member, data(t, "2.a.1", none+";1.a.3@1000", 1100, "C"), Verdict{}},
		"claim that falls short": {
			member, data(t, "2.a.1", none+";1.a.3@900", 1100, "B", Span{"A", 900}), Verdict{Diverged, 100},
		},
		"claim from nothing":    {member, data(t, "2.a.1", none, 5000, "B"), Verdict{Reason: Diverged}},
		"older set":             {member, data(t, "1.a.2", none, 5000, "B"), Verdict{Reason: Diverged}},
		"same set, but shorter": {member, data(t, "1.a.3", none, 900, "B"), Verdict{Reason: Diverged}},
		"no set":                {member, data(t, "", "", 5000, "B"), Verdict{Reason: Diverged}},
		"forced":                {member, data(t, "2.a.1", "2.a.0", 5000, "B"), Verdict{Reason: Forced}},
		"forced, but continued": {member, data(t, "2.a.1", "2.a.0", 5000, "B", Span{"A", 1000}), Verdict{}},
		"successor left too early": {
			member, data(t, "1.a.3-", none+";1.a.3@900", 5000, "B"), Verdict{Reason: Diverged},
		},
		"and came back": {
			member, data(t, "1.a.4", none+";1.a.3@900", 5000, "B"), Verdict{Reason: Diverged},
		},
		"both came back": {
			data(t, "1.a.4", none+";1.a.3@900", 1000, "A"), data(t, "1.a.5", none+";1.a.3@900", 990, "B"), Verdict{},
		},

		"written alone":        {alone, data(t, "1.a.4", none, 5000, "B"), Verdict{Reason: Unprotected}},
		"alone, and continued": {alone, data(t, "2.a.1", none, 5000, "B", Span{"A", 1000}), Verdict{}},
		"alone without a write": {
			with(alone, func(d *Data) { d.Idle = 400 }), data(t, "1.a.4", none, 700, "B"), Verdict{},
		},
		"written without a set": {
			data(t, "1.a.3", none+";1.a.3@600", 1000, "A"), data(t, "1.a.4", none, 5000, "B"), Verdict{Reason: Unprotected},
		},
	} {
		if got := Judge(c.own, c.next); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}
