package traffic

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestLossesCountUntilServiceReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const missed = 5
		a := NewApplication(t.Context(), time.Second)
		defer a.Stop()
		account := a.Open("a late subscriber")
		a.produce(account, func(_ context.Context, call int) error {
			if call > missed {
				account.Received(call)
			}
			return nil
		})
		if outcomes, err := a.Settle(time.Minute); err != nil || outcomes[0].Lost != missed {
			t.Errorf("got %+v, %v", outcomes, err)
		}
	})
}
