package traffic

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"valkey/testenv"
)

// This file has the clients that run on any library for clusters. Each takes hash tags, which choose its shards.

// Library is a client library, with its own retries and redirections. Any goroutine may use it.
type Library interface {
	io.Closer
	// Incr, Pipeline, Transaction and Script are [Increments]. All but Pipeline need keys of one slot.
	Incr(ctx context.Context, keys []string) ([]int64, error)
	Pipeline(ctx context.Context, keys []string) ([]int64, error)
	Transaction(ctx context.Context, keys []string) ([]int64, error)
	Script(ctx context.Context, keys []string) ([]int64, error)

	Push(ctx context.Context, key, job string) error
	// Pop blocks for up to wait, and returns "" if no job has come.
	Pop(ctx context.Context, key string, wait time.Duration) (string, error)
}

// ShardedPubSub is a [Library] that has SPUBLISH and SSUBSCRIBE.
type ShardedPubSub interface {
	Publish(ctx context.Context, channel, message string) error
	// Listen hands over each message, until the subscription fails or ctx ends.
	Listen(ctx context.Context, channel string, receive func(message string)) error
}

// Increments increments each key once, and returns their values.
type Increments func(ctx context.Context, keys []string) ([]int64, error)

// IncrementScript is what [Library.Script] runs.
const IncrementScript = `local values = {}
for i, key in ipairs(KEYS) do values[i] = redis.call('INCR', key) end
return values`

// counter is a key that [Application.Audit] reads.
type counter struct {
	key     string
	account *Account
}

func newTaggedKey(tag string) string { return "{" + tag + "}" + newKey() }

// Counters increments a key for each of the tags in every call. Each key has an outcome of its own under the one name,
// since a call that fails may have reached only some. The first has the errors.
func (a *Application) Counters(name string, increment Increments, tags ...string) {
	var keys []string
	var accounts []*Account
	for _, tag := range tags {
		c := counter{newTaggedKey(tag), a.Open(name)}
		a.counters = append(a.counters, c)
		keys = append(keys, c.key)
		accounts = append(accounts, c.account)
	}
	a.Repeat(accounts[0], a.Pace, func(ctx context.Context) error {
		for _, account := range accounts {
			account.Begin()
		}
		values, err := increment(ctx, keys)
		if err != nil {
			return err
		}
		if len(values) != len(keys) {
			return fmt.Errorf("%d keys have got the values %v", len(keys), values)
		}
		for i, account := range accounts {
			account.Counted(int(values[i]))
		}
		return nil
	})
}

// Audit stops the clients, and holds the keys of [Application.Counters] to their replies. It adds what is lost or
// doubled to the outcomes, which must be those of Settle. read should ask the servers, and use no library.
func (a *Application) Audit(outcomes []Outcome, read func(key string) (int, error)) error {
	a.Stop()
	for _, c := range a.counters {
		value, err := read(c.key)
		if err != nil {
			return fmt.Errorf("read %s: %w", c.key, err)
		}
		o := &outcomes[slices.Index(a.accounts, c.account)]
		*o = Sum(c.account.audit(value), *o)
	}
	return nil
}

// Jobs is like [Application.Queue].
func (a *Application) Jobs(name string, producer, consumer Library, tag string, workers int, wait time.Duration) {
	account := a.Open(name)
	key := newTaggedKey(tag)
	a.produce(account, func(ctx context.Context, call int) error { return producer.Push(ctx, key, strconv.Itoa(call)) })
	for range workers {
		a.consume(account, func(ctx context.Context) (string, error) {
			job, err := consumer.Pop(ctx, key, wait)
			if err == nil && job == "" {
				return "", redis.Nil
			}
			return job, err
		})
	}
}

// ShardedChannel is like [Application.Channel]. Its subscriber subscribes again after an error.
func (a *Application) ShardedChannel(name string, producer, consumer ShardedPubSub, tag string) error {
	const greeting = "hello"
	account := a.Open(name)
	channel := newTaggedKey(tag)
	var isSubscribed atomic.Bool
	a.Repeat(account, 0, func(ctx context.Context) error {
		return consumer.Listen(ctx, channel, func(message string) {
			if message == greeting {
				isSubscribed.Store(true)
				return
			}
			call, _ := strconv.Atoi(message) // Anything else is call 0, which was never sent.
			account.Received(call)
		})
	})
	err := testenv.Poll(a.ctx, testenv.Patience, func() error {
		if err := producer.Publish(a.ctx, channel, greeting); err != nil || isSubscribed.Load() {
			return err
		}
		return fmt.Errorf("%s has not subscribed", name)
	})
	if err != nil {
		return err
	}
	a.produce(account, func(ctx context.Context, call int) error {
		return producer.Publish(ctx, channel, strconv.Itoa(call))
	})
	return nil
}
