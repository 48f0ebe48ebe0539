package ha

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"valkey/testenv"

	"github.com/redis/go-redis/v9"
)

// Route is how an application finds the primary.
type Route string

// The routes are a library's support for Sentinel, and the fleet's front port.
const (
	BySentinels Route = "sentinels"
	ByFront     Route = "front port"
)

const (
	sendEvery = 5 * time.Millisecond
	popMax    = 5 * time.Second
)

// Application is a simulated application on go-redis. It sends rising numbers through a queue with a blocked worker,
// and through either a Pub/Sub channel or a counter. After an error it continues with the next number.
type Application struct {
	Flows []*Flow

	client *redis.Client
	// subscription is nil if the application has no channel.
	subscription *redis.PubSub
	// pause is the delay between two requests of a producer.
	pause   time.Duration
	cancel  context.CancelFunc
	running sync.WaitGroup
}

// client returns a go-redis client for route, with the library's defaults.
func (f *Fleet) client(route Route) (*redis.Client, error) {
	if route == ByFront {
		return redis.NewClient(&redis.Options{Addr: f.Front.Addr}), nil
	}
	addrs := f.SentinelAddrs()
	o, err := redis.ParseFailoverURL(
		fmt.Sprintf("redis://%s?master_name=%s&addr=%s", addrs[0], Name, strings.Join(addrs[1:], "&addr=")))
	if err != nil {
		return nil, err
	}
	return redis.NewFailoverClient(o), nil
}

// clientWithoutRetries is like client, but turns retries off for the front port, where they would hide a closed
// connection. It raises the read timeout there, so that a reply that a busy machine delays does not count as an error.
func (f *Fleet) clientWithoutRetries(route Route) (*redis.Client, error) {
	if route == ByFront {
		return redis.NewClient(&redis.Options{Addr: f.Front.Addr, MaxRetries: -1, ReadTimeout: testenv.Patience}), nil
	}
	return f.client(route)
}

// StartApplication starts an Application with a queue and a channel. It runs until Stop.
func (f *Fleet) StartApplication(ctx context.Context, route Route) (*Application, error) {
	client, err := f.clientWithoutRetries(route)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	key := "ha:" + rand.Text()
	queue, channel := NewFlow("go-redis queue"), NewFlow("go-redis channel")
	a := &Application{
		Flows: []*Flow{queue, channel}, client: client, subscription: client.Subscribe(ctx, key), cancel: cancel,
		pause: sendEvery,
	}
	if _, err := a.subscription.ReceiveTimeout(ctx, testenv.Patience); err != nil {
		a.Stop()
		return nil, fmt.Errorf("ha: subscribe by the %s: %w", route, err)
	}
	a.runQueue(ctx, queue, key)
	a.produce(ctx, channel, func(n int) error { return client.Publish(ctx, key, n).Err() })
	a.consume(ctx, channel, func() (int, error) {
		message, err := a.subscription.ReceiveMessage(ctx)
		if err != nil {
			return 0, err
		}
		return strconv.Atoi(message.Payload)
	})
	return a, nil
}

// StartBusyApplication starts an Application with a queue and a counter, which has a request in flight almost all the
// time. Every option of the library has its default. It runs until Stop.
func (f *Fleet) StartBusyApplication(ctx context.Context, route Route) (*Application, error) {
	client, err := f.client(route)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	queue, counter := NewFlow("go-redis queue"), NewFlow("go-redis counter")
	a := &Application{Flows: []*Flow{queue, counter}, client: client, cancel: cancel}
	a.runQueue(ctx, queue, "ha:"+rand.Text())
	a.runCounter(ctx, counter, "ha:"+rand.Text())
	return a, nil
}

func (a *Application) runQueue(ctx context.Context, flow *Flow, key string) {
	a.produce(ctx, flow, func(n int) error { return a.client.RPush(ctx, key, n).Err() })
	a.consume(ctx, flow, func() (int, error) {
		popped, err := a.client.BLPop(ctx, popMax, key).Result()
		if err != nil {
			return 0, err
		}
		return strconv.Atoi(popped[1])
	})
}

// runCounter increments a counter for each number, and reports the number to flow once for each time that the increment
// took effect. Each increment that has failed since the last reply may have taken effect, and so excuses one extra step
// of the counter.
func (a *Application) runCounter(ctx context.Context, flow *Flow, key string) {
	var last, failed int64
	a.produce(ctx, flow, func(n int) error {
		count, err := a.client.Incr(ctx, key).Result()
		if err != nil {
			failed++
			return err
		}
		if count > last {
			for range max(count-last-failed, 1) {
				flow.Received(n)
			}
		}
		last, failed = count, 0
		return nil
	})
}

func (a *Application) produce(ctx context.Context, flow *Flow, send func(n int) error) {
	a.running.Go(func() {
		for n := 1; ctx.Err() == nil; n++ {
			if err := send(n); err != nil {
				flow.Failed(err.Error())
				<-time.After(sendEvery)
			} else {
				flow.Sent(n)
				<-time.After(a.pause)
			}
		}
	})
}

func (a *Application) consume(ctx context.Context, flow *Flow, receive func() (int, error)) {
	a.running.Go(func() {
		for ctx.Err() == nil {
			switch n, err := receive(); {
			case err == nil:
				flow.Received(n)
			case !errors.Is(err, redis.Nil):
				flow.Failed(err.Error())
				<-time.After(sendEvery)
			}
		}
	})
}

// Stop closes the connections. The flows record that as errors, so read their outcomes before calling Stop.
func (a *Application) Stop() {
	a.cancel()
	if a.subscription != nil {
		_ = a.subscription.Close()
	}
	_ = a.client.Close()
	a.running.Wait()
}
