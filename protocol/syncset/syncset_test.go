package syncset

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"
)

// These formats are used on the wire and in files, and must never change.
const (
	goldenSet    = "1700000000000.ab.2;10.0.0.1:6379,r1,d1,0.0.0;[::1]:6380,r2,d2,1700000000000.ab.1"
	goldenReport = "run=r1 data=d1 min=1 state=leading pledge=1700000000000.ab.0 last=" + goldenSet +
		" offset=77 next=0.0.0 leased=true silent=r2"
	goldenAncestry = " ancestry=5.1.0;6.1.3@70;9.2.1@75 stake=1700000000000.ab.2@76"
	goldenRecovery = " damaged=true noted=6.1.3@70 unprotected=77 stopped=true yields=true"
	goldenHints    = " hints=true"
)

var (
	claim  = Number{Round: 1700000000000, Group: 0xab}
	sample = Set{claim.Next().Next(), []Member{
		{"10.0.0.1:6379", "r1", "d1", Number{}}, {"[::1]:6380", "r2", "d2", claim.Next()},
	}}
	goldenOrders = map[string]Order{
		"ask":                       {Verb: Ask},
		"ask:1000,5000":             {Verb: Ask, Hint: Lease, Silence: 5 * time.Second},
		"ask:1000,1000,covered":     {Verb: Ask, Hint: Lease, Silence: Lease, Advice: Covered},
		"named:1000,1000,readonly":  {Verb: Named, Hint: Lease, Silence: Lease, Advice: ReadOnly},
		"ask:200":                   {Verb: Ask, Hint: 200 * time.Millisecond},
		"named:1000":                {Verb: Named, Hint: Lease},
		"claim:1700000000000.ab.0":  {Verb: Claim, Claim: claim},
		"choose:6.1.0,r1":           {Verb: Choose, Claim: Number{6, 1, 0}, Run: "r1"},
		"renew:r1":                  {Verb: Renew, Run: "r1"},
		"lead:" + goldenSet:         {Verb: Lead, Set: sample},
		"detach:1700000000000.ab.1": {Verb: Detach, Last: claim.Next()},
		"attach":                    {Verb: Attach},
		"yield:6.1.3@70":            {Verb: Yield, Stake: Position{Number{6, 1, 3}, 70}},
	}
)

func TestGoldenOrders(t *testing.T) {
	for word, want := range goldenOrders {
		got, err := ParseOrder(word)
		if err != nil || !reflect.DeepEqual(got, want) || want.String() != word || !IsOrder("SYNC", word) {
			t.Errorf("%s: read as %v (%v), written as %s", word, got, err, want)
		}
	}
	if IsOrder("sync", "6379") || IsOrder("sync", "6379/7") || IsOrder("no", "one") {
		t.Error("an ordinary REPLICAOF is taken for an order")
	}
}

func TestGoldenReport(t *testing.T) {
	want := Report{
		Run: "r1", Data: "d1", Min: 1, State: Leading, Pledge: claim, Last: sample, Offset: 77, Leased: true,
		Silent: []string{"r2"}, Ancestry: Ancestry{Floor: claim},
	}
	got, err := ParseReport(goldenReport + " later=1")
	if err != nil || !reflect.DeepEqual(got, want) || want.String() != goldenReport {
		t.Errorf("read as %v (%v), written as %s", got, err, want)
	}
	want.HasAncestry, want.Stake = true, Position{sample.Number, 76}
	want.Ancestry = Ancestry{Number{5, 1, 0}, []Position{{Number{6, 1, 3}, 70}, {Number{9, 2, 1}, 75}}}
	got, err = ParseReport(goldenReport + goldenAncestry)
	if err != nil || !reflect.DeepEqual(got, want) || want.String() != goldenReport+goldenAncestry {
		t.Errorf("read as %v (%v), written as %s", got, err, want)
	}
	want.Damaged, want.Noted = true, Position{Number{6, 1, 3}, 70}
	want.Unprotected = 77
	want.Stopped, want.Yields = true, true
	got, err = ParseReport(goldenReport + goldenAncestry + goldenRecovery)
	if err != nil || !reflect.DeepEqual(got, want) || want.String() != goldenReport+goldenAncestry+goldenRecovery {
		t.Errorf("read as %v (%v), written as %s", got, err, want)
	}
	want.TakesHints = true
	text := goldenReport + goldenAncestry + goldenRecovery + goldenHints
	if got, err = ParseReport(text); err != nil || !reflect.DeepEqual(got, want) || want.String() != text {
		t.Errorf("read as %v (%v), written as %s", got, err, want)
	}
	want.TakesChoice, want.TakesSilence = true, true
	want.TakesAdvice, want.Pristine = true, true
	text += " choice=true silence=true advice=true pristine=true"
	if got, err = ParseReport(text); err != nil || !reflect.DeepEqual(got, want) || want.String() != text {
		t.Errorf("read as %v (%v), written as %s", got, err, want)
	}
	if _, err := ParseReport(strings.Replace(goldenReport, "offset=77 ", "", 1)); err == nil {
		t.Error("a report without an offset is accepted")
	}
}

func TestReportKeepsItsDates(t *testing.T) {
	const text = goldenReport + " absence=1,2,3 wrote=4 expiries=5"
	got, err := ParseReport(text)
	if err != nil || got.Absence != (Absence{1, 2, 3}) || got.WroteMs != 4 || got.String() != text {
		t.Errorf("read as %v (%v)", got, err)
	}
}

func TestReportHasOneDelayPerReplica(t *testing.T) {
	got, err := ParseReport(goldenReport + " delays=120")
	if err != nil || len(got.Delays) != 1 || got.Delays[0].Milliseconds() != 120 {
		t.Errorf("read as %v (%v)", got.Delays, err)
	}
	if text := got.String(); text != goldenReport+" delays=120" {
		t.Errorf("written as %s", text)
	}
	for _, bad := range []string{"1,2", "-1", "x"} {
		if _, err := ParseReport(goldenReport + " delays=" + bad); err == nil {
			t.Errorf("the delays %s are accepted", bad)
		}
	}
}

func TestBadOrders(t *testing.T) {
	full := "lead:1.1.1"
	for i := range MembersMax {
		full += fmt.Sprintf(";a,r%d,d,0.0.0", i)
	}
	for word, want := range map[string]error{
		"ask:": errOrder, "follow": errOrder, "claim:1.1": errNumber, "claim:01.1.0": errNumber,
		"ask:200,": errOrder, "ask:200,30001": errOrder, "ask:200,05": errOrder, "ask:,5": errLease,
		"ask:0": errLease, "ask:1001": errLease, "ask:0200": errLease, "named:-1": errLease, "named:x": errLease,
		"claim:1.1.1": errClaim, "lead:1.1.1": errLead, "lead:1.1.0;a,r,d,0.0.0": errLead,
		"lead:1.1.1;a,r,d": errMember, "lead:1.1.1;a b,r,d,0.0.0": errMember,
		"lead:1.1.1;a,r,d,0.0.0;b,r,d,0.0.0": errTwice, full: nil, full + ";a,x,d,0.0.0": errMembers,
	} {
		if _, err := ParseOrder(word); !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", word, err, want)
		}
	}
}

func TestPositionsOrderBySetFirst(t *testing.T) {
	rising := []Position{
		{Number{}, 9}, {Number{1, 2, 3}, 1}, {Number{1, 2, 3}, 2}, {Number{1, 3, 1}, 0}, {Number{2, 1, 1}, 0},
	}
	for i, p := range rising {
		for j, q := range rising {
			if p.Older(q) != (i < j) {
				t.Errorf("%v older than %v: %t", p, q, p.Older(q))
			}
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(goldenReport)
	f.Add(goldenReport + goldenAncestry + goldenRecovery)
	for word := range goldenOrders {
		f.Add(word)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if o, err := ParseOrder(text); err == nil && o.String() != text {
			t.Errorf("the order is written as %q", o)
		}
		if r, err := ParseReport(text); err == nil {
			if again, err := ParseReport(r.String()); err != nil || !reflect.DeepEqual(again, r) {
				t.Errorf("%v is read back as %v (%v)", r, again, err)
			}
		}
	})
}
