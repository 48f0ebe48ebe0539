package slotmap_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"valkey/internal/clock"
	"valkey/internal/golden"
	"valkey/internal/slot"
	"valkey/protocol/syncset"
	"valkey/server/cluster/slotmap"
)

// names expands letters to shard IDs: A, B and C are shards of one cluster, and X is a shard of another.
var names = strings.NewReplacer(
	"A", "s"+strings.Repeat("1", 15)+strings.Repeat("a", 24), "B", "s"+strings.Repeat("1", 15)+strings.Repeat("b", 24),
	"C", "s"+strings.Repeat("1", 15)+strings.Repeat("c", 24), "X", "s"+strings.Repeat("2", 39),
)

func record(t *testing.T, text string) slotmap.Record {
	t.Helper()
	r, err := slotmap.Parse(names.Replace("1 " + text))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestStoredForm(t *testing.T) {
	want := record(t, "A 0-9:owned:0 10-10:prepared:3:B 11-99:given:2:C 100-199:superseded:7:B 200-16383:absent:1")
	golden.Check(t, "slot-map/record", 1, []byte(want.String()))
	got, err := slotmap.Parse(string(golden.Bytes(t, "slot-map/record", 1)))
	if err != nil || !slices.Equal(got.Runs, want.Runs) || got.Shard != want.Shard {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestGoldenHiding(t *testing.T) {
	want := slotmap.Hiding(names.Replace("A"), slot.SetOf(slot.Range{First: 5, Last: 9}))
	golden.Check(t, "hidden-slots/record", 1, []byte(want.String()))
	got, err := slotmap.Parse(string(golden.Bytes(t, "hidden-slots/record", 1)))
	if err != nil || !slices.Equal(got.Runs, want.Runs) || got.Shard != want.Shard {
		t.Errorf("got %v, %v", got, err)
	}
}

var malformed = []string{
	"", "2 A", "1", "1 a", "1 A ", "1 A 0-1", "1 A 1-0:owned:1", "1 A 0-16384:owned:1", "1 A 0-1:mine:1",
	"1 A 0-1:owned:-1", "1 A 0-1:owned:1:B", "1 A 0-1:given:1", "1 A 0-1:given:1:A", "1 A 0-1:prepared:0:B",
	"1 A 0-5:owned:1 5-6:owned:2",
}

func TestMalformedRecordsAreRefused(t *testing.T) {
	for _, text := range malformed {
		if r, err := slotmap.Parse(names.Replace(text)); err == nil {
			t.Errorf("%q is read as %v", text, r)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, text := range append(malformed, "1 A", "1 A 0-9:owned:0 10-10:prepared:3:B 11-16383:given:2:C") {
		f.Add(names.Replace(text))
	}
	f.Fuzz(func(t *testing.T, text string) {
		r, err := slotmap.Parse(text)
		if err != nil {
			return
		}
		m := slotmap.Of(r)
		if again, err := slotmap.Parse(m.String()); err != nil || !slotmap.Of(again).Has(m.Record) || !m.Has(r) {
			t.Errorf("%q gives the map %q, which is read as %v, %v", text, m, again, err)
		}
	})
}

func TestApplyChangesOnlyTheSlotsOfTheRecord(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var m *slotmap.Map
	var want [slot.Count]slotmap.Entry
	for range 100 {
		change := record(t, "A")
		for first := random.IntN(2) * random.IntN(9000); first < slot.Count; {
			run := slotmap.Run{Range: slot.Range{First: first, Last: min(first+random.IntN(6000), slot.Count-1)}}
			run.State, run.Version = slotmap.State(random.IntN(2)), random.Uint64N(2)
			change.Runs = append(change.Runs, run)
			for n := run.First; n <= run.Last; n++ {
				want[n] = run.Entry
			}
			first = run.Last + 1 + random.IntN(2)*random.IntN(9000)
		}
		m = m.Apply(change)
		for n, e := range want {
			if m.At(n) != e || m.Owned.Has(n) != (e.State == slotmap.Owned) {
				t.Fatalf("after %s slot %d has %v, want %v", change, n, m.At(n), e)
			}
		}
	}
}

func TestTargetChecksAnOffer(t *testing.T) {
	m := slotmap.Of(record(t, "B 1-1:owned:1 2-2:prepared:2:A 3-3:given:5:C"))
	for offer, want := range map[string]string{
		"A 0-0:given:1:B": "", "A 3-3:given:6:B": "", "X 0-0:given:1:B": "another cluster",
		"A 0-0:given:1:C": "another shard", "A 1-1:given:9:B": "newer version", "A 3-3:given:5:B": "newer version",
		"A 2-2:given:2:B": "TRYAGAIN",
	} {
		_, err := m.Prepare(record(t, offer))
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", offer, err, want)
		}
	}
}

// primary bundles the Rules of a primary with the Now to call them with.
type primary struct {
	slotmap.Rules
	now slotmap.Now
}

func newPrimary(t *testing.T, text string, inherited bool) *primary {
	t.Helper()
	p := &primary{now: slotmap.Now{
		Ms: clock.Start, PrimaryTerm: 1, Inherited: inherited, Set: syncset.Number{Count: 1}, MayRecord: true, Serves: true,
		Offset: 100, Shards: strings.Fields(names.Replace("B C")), Importing: new(slot.Set),
	}}
	p.Load(slotmap.Of(record(t, text)))
	return p
}

// hear delivers text, another shard's record, as the answer to the question in asked that was sent to that shard. It
// writes and returns the resulting change of p's slot map, or returns "" if there is none.
func (p *primary) hear(t *testing.T, asked []*slotmap.Question, text string) string {
	t.Helper()
	answer := record(t, text)
	at := slices.IndexFunc(asked, func(q *slotmap.Question) bool { return q.Shard == answer.Shard })
	if at < 0 {
		t.Fatalf("the shard of %q was not asked", text)
	}
	outcome := p.Answered(p.now, asked[at], answer)
	if len(outcome.Runs) == 0 {
		return ""
	}
	p.Write(p.now, outcome)
	return outcome.String()
}

func TestAnswersDecide(t *testing.T) {
	for _, c := range []struct{ own, answer, want string }{
		{"A 0-0:prepared:2:B", "B 0-0:given:2:A", "A 0-0:owned:2"},
		{"A 0-1:prepared:2:B", "B 0-0:owned:1 1-1:given:2:C", "A 0-1:absent:1"},
		{"A 0-0:prepared:2:B", "B 0-0:given:4:A", ""},
		{"A 0-0:prepared:2:B", "B", ""},
		{"A 0-0:prepared:2:B", "C 0-0:owned:2", "A 0-0:absent:1"},
		{"A 0-0:prepared:2:B", "C 0-0:owned:1", ""},
		{"A 0-9:owned:1", "B 5-5:owned:2 6-6:given:3:C", "A 5-5:superseded:2:B 6-6:superseded:3:B"},
		{"A 0-9:owned:1", "B 5-5:prepared:2:A 6-6:given:1:A 7-7:owned:0", ""},
		{"A 0-0:owned:1", "B 0-0:owned:1", ""},
		{"C 0-0:owned:1", "B 0-0:owned:1", "C 0-0:superseded:1:B"},
	} {
		p := newPrimary(t, c.own, false)
		got := p.hear(t, p.Step(p.now).Questions, c.answer)
		if c.want == "" && got != "" || c.want != "" && got != record(t, c.want).String() {
			t.Errorf("%s hears %s: got %q, want %q", c.own, c.answer, got, c.want)
		}
	}
}

func TestOnlyTheOpenQuestionIsAnswered(t *testing.T) {
	p := newPrimary(t, "A 0-0:prepared:2:B", true)
	old := p.Step(p.now).Questions
	p.Failed(p.now, old[0])
	p.now.Ms += 1000
	open := p.Step(p.now).Questions
	if got := p.hear(t, old, "B 0-0:owned:1"); got != "" {
		t.Fatalf("a late answer gives %s", got)
	}
	p.now.PrimaryTerm++
	if got := p.hear(t, open, "B 0-0:owned:1"); got != "" {
		t.Fatalf("an answer to an earlier primary term gives %s", got)
	}
}

func TestMapIsToldOnlyOnceThePrimaryTermIsOnEveryDisk(t *testing.T) {
	p := newPrimary(t, "A 0-0:owned:1", true)
	p.now.Synced = p.now.Offset
	p.Step(p.now)
	if m, mark := p.Answer(p.now); m != nil || !mark {
		t.Fatalf("a primary term without a record answers %v, %t", m, mark)
	}
	p.Write(p.now, record(t, "A"))
	p.now.Offset += 50
	p.Step(p.now)
	if m, _ := p.Answer(p.now); m != nil {
		t.Fatal("the map is told before the members have synced")
	}
	p.now.Set.Count++
	if !p.Step(p.now).Mark {
		t.Error("a new member is not made to sync")
	}
	p.now.Synced = p.now.Offset
	p.Step(p.now)
	if m, _ := p.Answer(p.now); m == nil {
		t.Fatal("the map is not told")
	}
	p.now.Serves = false
	if m, _ := p.Answer(p.now); m != nil {
		t.Fatal("the map is told without the lease")
	}
}

func TestComparisonWaitsForEveryShardButNotForEver(t *testing.T) {
	if p := newPrimary(t, "A 0-0:owned:1", true); p.Comparing(p.now) || len(p.Step(p.now).Questions) > 0 {
		t.Error("a failover waits for other shards")
	}
	p := newPrimary(t, "A 0-0:owned:1", false)
	p.hear(t, p.Step(p.now).Questions, "B")
	p.now.Ms += slotmap.CompareMs - 1
	p.Step(p.now)
	if !p.Comparing(p.now) {
		t.Fatal("the comparison has ended early")
	}
	p.now.Ms++
	if silent := p.Step(p.now).Silent; !slices.Equal(silent, p.now.Shards[1:]) || p.Comparing(p.now) {
		t.Errorf("the comparison names %v as silent", silent)
	}
}

func TestSlotsThatSettleDuringAComparisonAreComparedToo(t *testing.T) {
	p := newPrimary(t, "A 0-0:prepared:2:B", false)
	asked := p.Step(p.now).Questions
	p.hear(t, asked, "C 0-0:given:4:B")
	p.hear(t, asked, "B 0-0:given:2:A")
	asked = p.Step(p.now).Questions
	if !p.Comparing(p.now) || p.hear(t, asked, "C 0-0:given:4:B") == "" {
		t.Errorf("the map is %s", p.Map())
	}
}
