package traffic

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"
)

// Counter increments a counter. After an error from the library it continues with the next call.
func (a *Application) Counter(name string, client redis.UniversalClient) {
	a.count(name, client, false)
}

// RepeatingCounter is like Counter, but repeats a call until it succeeds, as libraries do. With the library's own
// retries off, the account shows each error that has caused a repeat.
func (a *Application) RepeatingCounter(name string, client redis.UniversalClient) {
	a.count(name, client, true)
}

func (a *Application) count(name string, client redis.UniversalClient, repeats bool) {
	account, key := a.Open(name, client), newKey()
	again := false
	a.Repeat(account, a.Pace, func(ctx context.Context) error {
		if !again {
			account.Begin()
		}
		value, err := client.Incr(ctx, key).Result()
		again = repeats && err != nil
		if err == nil {
			account.Counted(int(value))
		}
		return err
	})
}

// Queue pushes jobs to a list, on which workers block for up to wait at a time. Zero is no limit.
func (a *Application) Queue(name string, producer, consumer redis.UniversalClient, workers int, wait time.Duration) {
	account, key := a.Open(name, producer, consumer), newKey()
	a.produce(account, func(ctx context.Context, call int) error { return producer.RPush(ctx, key, call).Err() })
	for range workers {
		a.consume(account, func(ctx context.Context) (string, error) {
			popped, err := consumer.BLPop(ctx, wait, key).Result()
			if err != nil {
				return "", err
			}
			return popped[1], nil
		})
	}
}

func (a *Application) produce(account *Account, send func(ctx context.Context, call int) error) {
	a.Repeat(account, a.Pace, func(ctx context.Context) error {
		call := account.Begin()
		err := send(ctx, call)
		if err == nil {
			account.Sent(call)
		}
		return err
	})
}

// consume records the numbers that receive returns. [redis.Nil] stands for none.
func (a *Application) consume(account *Account, receive func(context.Context) (string, error)) {
	a.Repeat(account, 0, func(ctx context.Context) error {
		text, err := receive(ctx)
		if errors.Is(err, redis.Nil) {
			return nil
		}
		if err != nil {
			return err
		}
		call, err := strconv.Atoi(text)
		if err == nil {
			account.Received(call)
		}
		return err
	})
}
