package main

import (
	"context"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"

	"valkey/testenv"
	"valkey/testenv/traffic"
)

// goRedis makes the cluster client of go-redis a [traffic.Library].
type goRedis struct{ client *redis.ClusterClient }

var goRedisScript = redis.NewScript(traffic.IncrementScript)

func newGoRedis(dialer testenv.Dialer, addrs []string) goRedis {
	return goRedis{redis.NewClusterClient(&redis.ClusterOptions{
		Addrs: addrs, Password: password, Dialer: dialer, ReadTimeout: advisedTimeout,
	})}
}

func (g goRedis) Close() error { return g.client.Close() }

func (g goRedis) Incr(ctx context.Context, keys []string) ([]int64, error) {
	value, err := g.client.Incr(ctx, keys[0]).Result()
	return []int64{value}, err
}

func (g goRedis) Pipeline(ctx context.Context, keys []string) ([]int64, error) {
	return incrementIn(ctx, g.client.Pipeline(), keys)
}

func (g goRedis) Transaction(ctx context.Context, keys []string) ([]int64, error) {
	return incrementIn(ctx, g.client.TxPipeline(), keys)
}

func incrementIn(ctx context.Context, batch redis.Pipeliner, keys []string) (values []int64, err error) {
	var commands []*redis.IntCmd
	for _, key := range keys {
		commands = append(commands, batch.Incr(ctx, key))
	}
	_, err = batch.Exec(ctx)
	for _, command := range commands {
		values = append(values, command.Val())
	}
	return values, err
}

func (g goRedis) Script(ctx context.Context, keys []string) ([]int64, error) {
	return goRedisScript.Run(ctx, g.client, keys).Int64Slice()
}

func (g goRedis) Push(ctx context.Context, key, job string) error {
	return g.client.RPush(ctx, key, job).Err()
}

func (g goRedis) Pop(ctx context.Context, key string, wait time.Duration) (string, error) {
	popped, err := g.client.BLPop(ctx, wait, key).Result()
	switch {
	case errors.Is(err, redis.Nil):
		return "", nil
	case err != nil:
		return "", err
	}
	return popped[1], nil
}

func (g goRedis) Publish(ctx context.Context, channel, message string) error {
	return g.client.SPublish(ctx, channel, message).Err()
}

func (g goRedis) Listen(ctx context.Context, channel string, receive func(string)) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	subscription := g.client.SSubscribe(ctx, channel)
	context.AfterFunc(ctx, func() { _ = subscription.Close() }) // Nothing else ends a read.
	for {
		message, err := subscription.ReceiveMessage(ctx)
		if err != nil {
			return err
		}
		receive(message.Payload)
	}
}
