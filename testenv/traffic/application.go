// Package traffic has the clients of every harness, and the account of their errors, losses, doubles and pauses.
//
// An [Application] runs clients on go-redis, which the harness has pointed at a front port or at the sentinels. Each
// client has an [Account], and [Application.Settle] turns those into outcomes. The clients of a cluster run on any
// [Library]. A [Writer] is for checks of a copy of the data. Package history has the checks that need the order of all
// requests.
package traffic

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"slices"
	"sync"
	"testing"
	"time"

	"valkey/testenv"
)

// errorPause is the least rest after an error, so that a client does not spin while it is refused.
const errorPause = 5 * time.Millisecond

// Application is a set of running clients. It must be used by only one goroutine.
type Application struct {
	// Pace is the rest between two calls, for the clients that start later.
	Pace time.Duration
	// ArrivalMax is how long a number may stay away, after later ones have arrived, before it counts as lost.
	ArrivalMax time.Duration

	ctx      context.Context
	cancel   context.CancelFunc
	running  sync.WaitGroup
	accounts []*Account
	counters []counter
}

// NewApplication returns an application without clients. Those run until Stop, or until ctx ends.
func NewApplication(ctx context.Context, pace time.Duration) *Application {
	ctx, cancel := context.WithCancel(ctx)
	return &Application{Pace: pace, ArrivalMax: 10 * time.Second, ctx: ctx, cancel: cancel}
}

// Stop ends the clients, and closes the libraries' clients that they were given.
func (a *Application) Stop() {
	a.cancel()
	a.running.Wait()
}

// Open adds the account of a client. Stop closes its connections, which ends the calls that are blocked.
func (a *Application) Open(client string, connections ...io.Closer) *Account {
	for _, c := range connections {
		a.CloseAtStop(c)
	}
	account := NewAccount(client)
	a.accounts = append(a.accounts, account)
	return account
}

// CloseAtStop makes Stop close a connection.
func (a *Application) CloseAtStop(connection io.Closer) {
	context.AfterFunc(a.ctx, func() { _ = connection.Close() }) // Several clients may share one.
}

// Repeat takes a step again and again until Stop, and records its errors.
func (a *Application) Repeat(account *Account, pace time.Duration, step func(context.Context) error) {
	afterError := max(pace, a.Pace, errorPause)
	a.running.Go(func() {
		for rest := pace; testenv.Pause(a.ctx, rest) == nil; {
			rest = pace
			if err := step(a.ctx); err != nil && a.ctx.Err() == nil {
				account.Failed(err.Error())
				rest = afterError
			}
		}
	})
}

// AwaitService waits until every client has completed a call that began after a moment.
func (a *Application) AwaitService(since time.Time, limit time.Duration) error {
	return testenv.Poll(a.ctx, limit, func() error {
		for _, account := range a.accounts {
			if !account.isServedSince(since) {
				o := account.Outcome()
				return fmt.Errorf("%s is not served; its last error: %q", o.Client, o.Errors[max(0, len(o.Errors)-1):])
			}
		}
		return nil
	})
}

// Settle waits up to limit for service, and returns each client's outcome since the last call. The outcomes are valid
// even with an error, which names a client that is not served.
func (a *Application) Settle(limit time.Duration) (outcomes []Outcome, outage error) {
	outage = a.AwaitService(time.Now(), limit)
	end := time.Now()
	allArrived := testenv.Until(func() bool {
		return !slices.ContainsFunc(a.accounts, func(account *Account) bool { return account.awaits(end) })
	})
	_ = testenv.Poll(a.ctx, a.ArrivalMax, allArrived) // What is still missing counts as lost.
	for _, account := range a.accounts {
		outcomes = append(outcomes, account.endPeriod(end))
	}
	return outcomes, outage
}

// Check settles the accounts, and returns their sum. Any error, loss or double fails the test, and an outage ends it.
func (a *Application) Check(t testing.TB, after string) Outcome {
	t.Helper()
	outcomes, outage := a.Settle(2 * testenv.Patience)
	for _, o := range outcomes {
		if err := o.Flaw(); err != nil {
			t.Errorf("after %s: %v", after, err)
		}
	}
	if outage != nil {
		t.Fatalf("after %s, %v", after, outage)
	}
	return Sum(outcomes...)
}

// newKey returns a name that no other client has, even on a fleet with earlier data.
func newKey() string { return "traffic:" + rand.Text()[:10] }
