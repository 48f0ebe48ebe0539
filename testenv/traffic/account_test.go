package traffic

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestAccount(t *testing.T) {
	type counts struct{ lost, doubled, errors, pauseSeconds int }
	// Each report comes a second after the one before.
	for reports, want := range map[string]counts{
		"began 1,counted 1,began 2,counted 2":      {pauseSeconds: 1},
		"began 1,counted 1,began 2,counted 1":      {lost: 1, pauseSeconds: 1},
		"began 1,counted 1,began 2,counted 3":      {doubled: 1, pauseSeconds: 1},
		"began 1,failed EOF,began 2,counted 2":     {errors: 1, pauseSeconds: 3},
		"began 1,failed EOF,counted 2":             {errors: 1, doubled: 1, pauseSeconds: 2},
		"began 1,received 1,sent 1":                {pauseSeconds: 2},
		"began 1,sent 1,began 2,sent 2,received 2": {lost: 1, pauseSeconds: 4},
		"began 1,sent 1,began 2,sent 2":            {pauseSeconds: 3},
		"began 1,sent 1,received 1,received 1":     {doubled: 1, pauseSeconds: 2},
		"received 7":                               {doubled: 1},
		"Traceback":                                {errors: 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			a := NewAccount("")
			for report := range strings.SplitSeq(reports, ",") {
				<-time.After(time.Second)
				a.Note(report)
			}
			o := a.endPeriod(time.Now())
			if got := (counts{o.Lost, o.Doubled, len(o.Errors), int(o.Pause.Seconds())}); got != want {
				t.Errorf("%s: got %+v, want %+v", reports, got, want)
			}
			if next := a.endPeriod(time.Now()); !next.Flawless() {
				t.Errorf("%s: the next period has %+v", reports, next)
			}
		})
	}
}

func TestReplacedValuesAreJudged(t *testing.T) {
	// Calls 1, 3 and 4 are acknowledged, and 2 and 5 given up. Call 6 then replaces each of these values.
	for old, want := range map[int][3]int{
		0: {1, 0, 0}, 2: {0, 1, 0}, 3: {1, 0, 0}, 4: {0, 0, 0}, 5: {0, 0, 0}, 6: {0, 0, 1},
	} {
		account := NewAccount("a writer")
		account.Begin()
		account.Replaced(0)
		account.Begin()
		account.Begin()
		account.Replaced(1)
		account.Begin()
		account.Replaced(3)
		account.Begin()
		account.Begin()
		account.Replaced(old)
		if o := account.Outcome(); [3]int{o.Lost, o.Late, o.Doubled} != want || o.Flawless() != (want == [3]int{}) {
			t.Errorf("over %d: got %+v, want lost, late and doubled to be %v", old, o, want)
		}
	}
}
