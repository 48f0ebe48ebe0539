package traffic

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"

	"valkey/testenv"
)

// The clients of this file know several addresses, and go on to the next after any error. They use no library, which
// would keep a connection after an error reply.

// noTimeout outlasts any run.
const noTimeout = 24 * time.Hour

// Route is the addresses that a roaming client tries in turn, from the first on.
type Route struct {
	Addrs    []string
	Dialer   testenv.Dialer
	Password string
}

// roam gives serve one connection after the other, each until serve fails. limit is for the reply to the login.
func (a *Application) roam(
	account *Account, route Route, limit time.Duration, serve func(context.Context, *testenv.Client) error,
) {
	dials := 0
	a.Repeat(account, 0, func(ctx context.Context) error {
		addr := route.Addrs[dials%len(route.Addrs)]
		dials++
		socket, err := route.Dialer(ctx, "tcp", addr)
		if err != nil {
			return err
		}
		conn := testenv.NewClient(socket)
		defer conn.Close()
		forget := context.AfterFunc(ctx, conn.Close) // This ends a call that waits.
		defer forget()
		if _, err := conn.Ask(limit, "AUTH", route.Password); err != nil {
			return err
		}
		return serve(ctx, conn)
	})
}

// RoamingCounter increments a counter without a timeout, and repeats a call until it succeeds.
func (a *Application) RoamingCounter(name string, route Route) {
	account, key := a.Open(name), newKey()
	pace := a.Pace
	again := false
	a.roam(account, route, noTimeout, func(ctx context.Context, conn *testenv.Client) error {
		for testenv.Pause(ctx, pace) == nil {
			if !again {
				account.Begin()
			}
			reply, err := conn.Ask(noTimeout, "INCR", key)
			again = err != nil
			if err != nil {
				return err
			}
			value, _ := reply.(int64) // Any other reply counts as a loss.
			account.Counted(int(value))
		}
		return nil
	})
}

// RoamingWorker pushes jobs to a list, on which one worker blocks without a timeout.
func (a *Application) RoamingWorker(name string, producer redis.UniversalClient, route Route) {
	account, key := a.Open(name, producer), newKey()
	a.produce(account, func(ctx context.Context, call int) error { return producer.RPush(ctx, key, call).Err() })
	a.roam(account, route, noTimeout, func(_ context.Context, conn *testenv.Client) error {
		for {
			popped, err := conn.Ask(noTimeout, "BLPOP", key, 0)
			if err != nil {
				return err
			}
			account.Received(lastNumber(popped))
		}
	})
}

// RoamingSubscriber publishes messages to a subscriber without a timeout. It returns once that is subscribed.
func (a *Application) RoamingSubscriber(name string, producer redis.UniversalClient, route Route) error {
	account, channel := a.Open(name, producer), newKey()
	first, subscribed := context.WithCancel(a.ctx)
	a.roam(account, route, noTimeout, func(_ context.Context, conn *testenv.Client) error {
		if _, err := conn.Ask(noTimeout, "SUBSCRIBE", channel); err != nil {
			return err
		}
		subscribed()
		for {
			message, err := conn.ReadWithin(noTimeout)
			if err == nil {
				err = ErrorIn(message)
			}
			if err != nil {
				return err
			}
			account.Received(lastNumber(message))
		}
	})
	if testenv.Pause(first, testenv.Patience) == nil {
		return fmt.Errorf("%s is not subscribed: %q", name, account.Outcome().Errors)
	}
	a.produce(account, func(ctx context.Context, call int) error { return producer.Publish(ctx, channel, call).Err() })
	return nil
}

// RoamingWriter sets a key to the number of each call, and gives a call up after timeout. Each write returns the value
// that it replaces, so no late write can hide between two of them.
func (a *Application) RoamingWriter(name string, route Route, timeout time.Duration) {
	account, key := a.Open(name), newKey()
	pace := a.Pace
	a.roam(account, route, timeout, func(ctx context.Context, conn *testenv.Client) error {
		for testenv.Pause(ctx, pace) == nil {
			reply, err := conn.Ask(timeout, "SET", key, account.Begin(), "GET")
			if err != nil {
				return err
			}
			account.Replaced(number(reply))
		}
		return nil
	})
}

// number returns the number in a bulk string, or 0, which no call has.
func number(reply any) int {
	text, _ := reply.(string)
	n, _ := strconv.Atoi(text)
	return n
}

// lastNumber is like number, for the last element of an array.
func lastNumber(reply any) int {
	elements, _ := reply.([]any)
	if len(elements) == 0 {
		return 0
	}
	return number(elements[len(elements)-1])
}
