package main

import (
	"context"
	"crypto/tls"
	"net"
	"strings"
	"time"

	"github.com/valkey-io/valkey-go"

	"valkey/testenv"
	"valkey/testenv/traffic"
)

// valkeyGo makes valkey-go a [traffic.Library]. It finds out by itself that it talks to a cluster.
type valkeyGo struct{ client valkey.Client }

var valkeyGoScript = valkey.NewLuaScript(traffic.IncrementScript)

func newValkeyGo(dialer testenv.Dialer, addrs []string) (valkeyGo, error) {
	client, err := valkey.NewClient(valkey.ClientOption{
		InitAddress: addrs, Password: password, ConnWriteTimeout: advisedTimeout,
		DialCtxFn: func(ctx context.Context, addr string, _ *net.Dialer, _ *tls.Config) (net.Conn, error) {
			return dialer(ctx, "tcp", addr)
		},
	})
	return valkeyGo{client}, err
}

func (v valkeyGo) Close() error {
	v.client.Close()
	return nil
}

func (v valkeyGo) increments(keys []string) (commands valkey.Commands) {
	for _, key := range keys {
		commands = append(commands, v.client.B().Incr().Key(key).Build())
	}
	return commands
}

func (v valkeyGo) Incr(ctx context.Context, keys []string) ([]int64, error) {
	value, err := v.client.Do(ctx, v.increments(keys)[0]).AsInt64()
	return []int64{value}, err
}

func (v valkeyGo) Pipeline(ctx context.Context, keys []string) (values []int64, err error) {
	for _, reply := range v.client.DoMulti(ctx, v.increments(keys)...) {
		value, err := reply.AsInt64()
		if err != nil {
			return nil, err
		}
		values = append(values, value)
	}
	return values, nil
}

// Transaction follows the manual's advice for a fault of this library: if only EXEC gets MOVED, it sends the new owner
// that command alone. The counters still show if the first attempt has had an effect.
func (v valkeyGo) Transaction(ctx context.Context, keys []string) ([]int64, error) {
	values, err := v.tryTransaction(ctx, keys)
	if err != nil && strings.Contains(err.Error(), "EXEC without MULTI") {
		return v.tryTransaction(ctx, keys)
	}
	return values, err
}

func (v valkeyGo) tryTransaction(ctx context.Context, keys []string) ([]int64, error) {
	commands := valkey.Commands{v.client.B().Multi().Build()}
	commands = append(commands, v.increments(keys)...)
	commands = append(commands, v.client.B().Exec().Build())
	replies := v.client.DoMulti(ctx, commands...)
	return replies[len(replies)-1].AsIntSlice()
}

func (v valkeyGo) Script(ctx context.Context, keys []string) ([]int64, error) {
	return valkeyGoScript.Exec(ctx, v.client, keys, nil).AsIntSlice()
}

func (v valkeyGo) Push(ctx context.Context, key, job string) error {
	return v.client.Do(ctx, v.client.B().Rpush().Key(key).Element(job).Build()).Error()
}

func (v valkeyGo) Pop(ctx context.Context, key string, wait time.Duration) (string, error) {
	popped, err := v.client.Do(ctx, v.client.B().Blpop().Key(key).Timeout(wait.Seconds()).Build()).AsStrSlice()
	switch {
	case valkey.IsValkeyNil(err):
		return "", nil
	case err != nil:
		return "", err
	}
	return popped[1], nil
}

func (v valkeyGo) Publish(ctx context.Context, channel, message string) error {
	return v.client.Do(ctx, v.client.B().Spublish().Channel(channel).Message(message).Build()).Error()
}

func (v valkeyGo) Listen(ctx context.Context, channel string, receive func(string)) error {
	subscribe := v.client.B().Ssubscribe().Channel(channel).Build()
	return v.client.Receive(ctx, subscribe, func(m valkey.PubSubMessage) { receive(m.Message) })
}
