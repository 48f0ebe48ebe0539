package traffic

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestAuditFindsWhatTheRepliesHide(t *testing.T) {
	for surplus, want := range map[int]struct{ lost, doubled int }{-1: {lost: 1}, 0: {}, 2: {doubled: 2}} {
		synctest.Test(t, func(t *testing.T) {
			stored := map[string]int64{}
			var second string
			a := NewApplication(t.Context(), time.Second)
			a.Counters("pair", func(_ context.Context, keys []string) (values []int64, _ error) {
				second = keys[1]
				for _, key := range keys {
					stored[key]++
					values = append(values, stored[key])
				}
				return values, nil
			}, "a", "b")
			outcomes, outage := a.Settle(time.Minute)
			err := a.Audit(outcomes, func(key string) (int, error) {
				if key == second {
					return int(stored[key]) + surplus, nil
				}
				return int(stored[key]), nil
			})
			if outage != nil || err != nil {
				t.Fatal(outage, err)
			}
			got := outcomes[1]
			if !outcomes[0].Flawless() || got.Client != "pair" || got.Lost != want.lost || got.Doubled != want.doubled {
				t.Errorf("a surplus of %d gives %+v", surplus, outcomes)
			}
		})
	}
}
