package history

import (
	"context"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
)

// op returns an acknowledged operation that was called at time call and returned at time back.
func op(call, back time.Duration, verb Verb, value int64, reply ...string) Operation {
	return Operation{Span: Span{Call: call, Return: back}, Object: "k", Action: Action{verb, value}, Reply: reply}
}

func (o Operation) as(outcome Outcome) Operation {
	o.Outcome = outcome
	return o
}

func TestCheck(t *testing.T) {
	type history = []Operation
	legal := map[string]history{
		"a register":                    {op(0, 1, Get, 0), op(2, 3, Set, 7), op(4, 5, Swap, 8, "7"), op(6, 7, Get, 0, "8")},
		"a read during a write":         {op(0, 9, Set, 7), op(1, 2, Get, 0), op(3, 4, Get, 0, "7")},
		"an unknown write never lands":  {op(0, 1, Set, 7).as(Unknown), op(2, 3, Get, 0)},
		"an unknown write lands late":   {op(0, 1, Set, 7).as(Unknown), op(2, 3, Set, 8), op(4, 5, Get, 0, "7")},
		"an unknown read":               {op(0, 1, Set, 7), op(2, 3, Get, 0).as(Unknown)},
		"a refused write":               {op(0, 1, Set, 7).as(Refused), op(2, 3, Get, 0)},
		"additions that overlap":        {op(0, 3, Add, 2, "5"), op(1, 2, Add, 3, "3"), op(4, 5, Get, 0, "5")},
		"a list":                        {op(0, 1, Pop, 0), op(2, 3, Push, 7, "1"), op(4, 5, Range, 0, "7")},
		"an unknown pop takes the head": {op(0, 1, Push, 7, "1"), op(2, 3, Pop, 0).as(Unknown), op(4, 5, Range, 0)},
		"transactions": {op(0, 1, SetBoth, 7, "", ""), op(2, 3, SetLeft, 8, "7", "7"), op(4, 5, SetRight, 9, "8", "7"),
			op(6, 7, GetBoth, 0, "8", "9")},
	}
	illegal := map[string]history{
		"a lost write":                 {op(0, 1, Set, 7), op(2, 3, Get, 0)},
		"a stale read":                 {op(0, 1, Set, 7), op(2, 3, Set, 8), op(4, 5, Get, 0, "7"), op(6, 7, Get, 0, "8")},
		"an undone read":               {op(0, 1, Set, 7).as(Unknown), op(2, 3, Get, 0, "7"), op(4, 5, Get, 0)},
		"a read from the future":       {op(0, 1, Get, 0, "7"), op(2, 3, Set, 7).as(Unknown)},
		"a refused write lands":        {op(0, 1, Set, 7).as(Refused), op(2, 3, Get, 0, "7")},
		"two primaries count":          {op(0, 3, Add, 1, "1"), op(1, 2, Add, 1, "1")},
		"an unknown write lands twice": {op(0, 1, Add, 2).as(Unknown), op(2, 3, Get, 0, "4")},
		"an element is popped twice":   {op(0, 1, Push, 7, "1"), op(2, 5, Pop, 0, "7"), op(3, 4, Pop, 0, "7")},
		"a list out of order":          {op(0, 1, Push, 7, "1"), op(2, 3, Push, 8, "2"), op(4, 5, Range, 0, "8", "7")},
		"half a transaction":           {op(0, 1, SetBoth, 7).as(Unknown), op(2, 3, GetBoth, 0, "7", "")},
		"write skew":                   {op(0, 3, SetLeft, 7, "", ""), op(1, 2, SetRight, 8, "", "")},
	}
	for name, h := range legal {
		if got := Check(t.Context(), h, time.Minute); !reflect.DeepEqual(got, Verdict{Linearizable: 1}) {
			t.Errorf("%s: %+v, want it to pass", name, got)
		}
	}
	for name, h := range illegal {
		if got := Check(t.Context(), h, time.Minute); !reflect.DeepEqual(got, Verdict{Illegal: []string{"k"}}) {
			t.Errorf("%s: %+v, want it to fail", name, got)
		}
	}
}

func TestObjectsAreJudgedApart(t *testing.T) {
	other := op(2, 3, Get, 0)
	other.Object = "other"
	h := []Operation{op(0, 1, Set, 7), other, op(4, 5, Get, 0)}
	if got := Check(t.Context(), h, time.Minute); !reflect.DeepEqual(got, Verdict{1, []string{"k"}, nil}) {
		t.Errorf("got %+v", got)
	}
	var page strings.Builder
	if err := Draw(&page, h, "k", time.Minute); err != nil || !strings.Contains(page.String(), "set 7") {
		t.Errorf("the picture lacks the write (%v)", err)
	}
}

// Twelve pushes have 479 million orders.
func TestPushesThatNobodySawAreDecided(t *testing.T) {
	var h []Operation
	for n := range int64(12) {
		h = append(h, op(0, 1, Push, 100+n).as(Unknown))
	}
	h = append(h, op(2, 3, Push, 7, "2"), op(4, 5, Range, 0, "111", "7"))
	if got := Check(t.Context(), h, time.Minute); got.Linearizable != 1 {
		t.Errorf("one push lands: %+v", got)
	}
	h = append(h, op(6, 7, Range, 0, "111", "7", "100", "100"))
	if got := Check(t.Context(), h, time.Minute); got.Illegal == nil {
		t.Errorf("a push lands twice: %+v", got)
	}
}

func TestOutOfTimeIsNoPass(t *testing.T) {
	var hard []Operation // a refutation must try every order of the pushes
	for n := range int64(40) {
		hard = append(hard, op(0, 1, Push, n).as(Unknown))
	}
	hard = append(hard, op(2, 3, Range, 0, "-1"))
	want := Verdict{Undecided: []string{"k"}}
	if got := Check(t.Context(), hard, time.Millisecond); !reflect.DeepEqual(got, want) {
		t.Errorf("past the object's limit: %+v", got)
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if got := Check(ended, []Operation{op(0, 1, Get, 0)}, time.Minute); !reflect.DeepEqual(got, want) {
		t.Errorf("past the overall limit: %+v", got)
	}
}

func TestAudit(t *testing.T) {
	during, after := Span{Call: 2, Return: 4}, Span{Call: 5, Return: 6}
	write := func(n int64, outcome Outcome) Write {
		return Write{Span: Span{Call: 1, Return: 3, Outcome: outcome}, Number: n}
	}
	j := Journal{
		Writes: []Write{write(1, Acknowledged), write(2, Unknown), write(3, Unknown), write(4, Refused)},
		Lookups: []Lookup{{during, 1, false}, {after, 1, true}, {after, 2, false}, {after, 4, false},
			{Span{Call: 5, Return: 6, Outcome: Unknown}, 1, false}},
	}
	if got := j.Audit([]int64{1, 2}); !reflect.DeepEqual(got, Findings{}) {
		t.Errorf("a sound journal: %+v", got)
	}
	j.Lookups = []Lookup{{after, 1, false}, {after, 3, true}}
	want := Findings{Lost: j.Writes[:1], Phantoms: []int64{4, 9}, Stale: j.Lookups[:1], Undone: j.Lookups[1:]}
	if got := j.Audit([]int64{2, 4, 9}); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestOnlyALostReplyExcusesARepetition(t *testing.T) {
	write := func(n int64, call time.Duration, o Outcome) Write {
		return Write{Span: Span{Call: call, Return: call + 2, Outcome: o}, Number: n, Retried: true}
	}
	j := Journal{Lossy: []Period{{From: 10, Until: 20}}, Writes: []Write{
		write(1, 0, Acknowledged), write(2, 9, Acknowledged), write(3, 21, Unknown),
		write(4, 15, Refused), write(5, 30, Refused), write(6, 30, Acknowledged),
	}}
	f := j.Audit([]int64{1, 1, 2, 2, 3, 3, 4, 5, 6})
	if !slices.Equal(f.Twice, []Write{j.Writes[0], j.Writes[2]}) || !slices.Equal(f.Repeated, j.Writes[1:2]) ||
		!slices.Equal(f.Phantoms, []int64{5}) || len(f.Lost) > 0 {
		t.Errorf("%+v", f)
	}
}
