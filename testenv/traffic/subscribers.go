package traffic

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"valkey/testenv"
)

// Channel publishes messages to a subscriber.
func (a *Application) Channel(name string, producer, consumer redis.UniversalClient) error {
	_, _, err := a.channel(name, producer, consumer)
	return err
}

// Gateway is like Channel, with a subscriber that also has a channel for each of its users. At the application's pace,
// one user leaves and another comes.
func (a *Application) Gateway(name string, producer, consumer redis.UniversalClient, users int) error {
	account, subscription, err := a.channel(name, producer, consumer)
	prefix := newKey()
	channelOf := func(user int) string { return fmt.Sprint(prefix, ":", user) }
	for user := 0; user < users && err == nil; user++ {
		err = subscription.Subscribe(a.ctx, channelOf(user))
	}
	if err != nil {
		return err
	}
	oldest := 0
	a.Repeat(account, a.Pace, func(ctx context.Context) error {
		if err := subscription.Unsubscribe(ctx, channelOf(oldest)); err != nil {
			return err
		}
		oldest++
		return subscription.Subscribe(ctx, channelOf(oldest+users-1))
	})
	return nil
}

// Expiries sets keys that expire at once, and listens for their events. The servers need `notify-keyspace-events Ex`.
// Its pause includes the time that a server takes to find the key.
func (a *Application) Expiries(name string, producer, consumer redis.UniversalClient) error {
	const life = 10 * time.Millisecond
	account, prefix := a.Open(name, producer, consumer), newKey()+":"
	if _, err := a.listen(account, consumer, "__keyevent@0__:expired", prefix); err != nil {
		return err
	}
	a.produce(account, func(ctx context.Context, call int) error {
		return producer.Set(ctx, fmt.Sprint(prefix, call), "", life).Err()
	})
	return nil
}

func (a *Application) channel(name string, producer, consumer redis.UniversalClient) (*Account, *redis.PubSub, error) {
	account, channel := a.Open(name, producer, consumer), newKey()
	subscription, err := a.listen(account, consumer, channel, "")
	if err == nil {
		a.produce(account, func(ctx context.Context, call int) error { return producer.Publish(ctx, channel, call).Err() })
	}
	return account, subscription, err
}

// listen returns once it is subscribed, and records the messages that are a number behind prefix.
func (a *Application) listen(
	account *Account, client redis.UniversalClient, channel, prefix string,
) (*redis.PubSub, error) {
	subscription := client.Subscribe(a.ctx, channel)
	context.AfterFunc(a.ctx, func() { _ = subscription.Close() }) // Closing only serves to end the read.
	if _, err := subscription.ReceiveTimeout(a.ctx, testenv.Patience); err != nil {
		return nil, fmt.Errorf("subscribe to %s: %w", channel, err)
	}
	a.consume(account, func(ctx context.Context) (string, error) {
		message, err := subscription.ReceiveMessage(ctx)
		if err != nil {
			return "", err
		}
		number, isOwn := strings.CutPrefix(message.Payload, prefix)
		if !isOwn {
			return "", redis.Nil
		}
		return number, nil
	})
	return subscription, nil
}
