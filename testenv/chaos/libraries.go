package main

import (
	"context"
	"crypto/tls"
	_ "embed"
	"errors"
	"fmt"
	"net"
	"slices"

	"github.com/redis/go-redis/v9"
	"github.com/valkey-io/valkey-go"

	"valkey/testenv/lab"
	"valkey/testenv/traffic"
)

// Each type of this file makes a client library a [session] and a [pipeliner].

type goRedis struct{ client redis.UniversalClient }

func (c goRedis) Do(commands ...[]any) (any, error) {
	ctx := context.Background()
	if len(commands) == 1 {
		return libraryReply(c.client.Do(ctx, commands[0]...))
	}
	tx := c.client.TxPipeline()
	var queued []*redis.Cmd
	for _, words := range commands {
		queued = append(queued, tx.Do(ctx, words...))
	}
	if _, err := tx.Exec(ctx); err != nil && !errors.Is(err, redis.Nil) {
		return nil, err
	}
	var replies []any
	for _, command := range queued {
		reply, err := libraryReply(command)
		if err != nil {
			return nil, fmt.Errorf("within EXEC: %w", err)
		}
		replies = append(replies, reply)
	}
	return replies, nil
}

func libraryReply(command *redis.Cmd) (any, error) {
	reply, err := command.Result()
	if errors.Is(err, redis.Nil) {
		return nil, nil
	}
	return reply, err
}

func (c goRedis) pipeline(commands [][]any) []error {
	ctx, p := context.Background(), c.client.Pipeline()
	for _, words := range commands {
		p.Do(ctx, words...)
	}
	results, _ := p.Exec(ctx) // Each result carries its own error.
	errs := make([]error, len(results))
	for i, r := range results {
		errs[i] = r.Err()
	}
	return errs
}

func (c goRedis) Close() { _ = c.client.Close() } // No request is in flight.

type valkeyGoCluster struct{ valkey.Client }

func newValkeyGo(h *lab.Host, addrs []string) (valkeyGoCluster, error) {
	c, err := valkey.NewClient(valkey.ClientOption{
		InitAddress: slices.Clone(addrs),
		DialCtxFn: func(ctx context.Context, addr string, _ *net.Dialer, _ *tls.Config) (net.Conn, error) {
			return h.Dialer().Within(dialMax)(ctx, "tcp", addr)
		},
	})
	return valkeyGoCluster{c}, err
}

func (c valkeyGoCluster) Do(commands ...[]any) (any, error) {
	ctx, cancel := context.WithTimeout(context.Background(), patient)
	defer cancel()
	batch := c.build(commands)
	if len(batch) > 1 {
		batch = slices.Concat(valkey.Commands{c.B().Multi().Build()}, batch, valkey.Commands{c.B().Exec().Build()})
	}
	reply, err := c.DoMulti(ctx, batch...)[len(batch)-1].ToAny()
	if valkey.IsValkeyNil(err) {
		return nil, nil
	}
	return reply, err
}

func (c valkeyGoCluster) pipeline(commands [][]any) (errs []error) {
	ctx, cancel := context.WithTimeout(context.Background(), patient)
	defer cancel()
	for _, result := range c.DoMulti(ctx, c.build(commands)...) {
		errs = append(errs, result.Error())
	}
	return errs
}

func (c valkeyGoCluster) build(commands [][]any) (batch valkey.Commands) {
	for _, words := range traffic.Texts(commands) {
		key := keyIndex(words[0])
		batch = append(batch, c.B().Arbitrary(words[:key]...).Keys(words[key]).Args(words[key+1:]...).Build())
	}
	return batch
}

//go:embed testdata/sentinel.py
var redisPySentinelProgram string

//go:embed testdata/cluster.py
var redisPyProgram string

type redisPy struct {
	*traffic.RedisPy
	// canHang says that the client has no timeouts.
	canHang bool
}

// startRedisPy runs the source of a program on a host. If the library is missing, it says so and returns nil.
func (t *trial) startRedisPy(h *lab.Host, program string, args ...string) (*redisPy, error) {
	p, err := traffic.StartRedisPy(h.Run, append([]string{"-c", program}, args...)...)
	if errors.Is(err, traffic.ErrNoRedisPy) {
		t.say("!!! SKIPPED a client: %v", err)
		return nil, nil
	}
	return &redisPy{RedisPy: p, canHang: program == redisPySentinelProgram}, err
}

func (p *redisPy) pipeline(commands [][]any) []error {
	reply, err := p.Do(commands...)
	errs := slices.Repeat([]error{err}, len(commands))
	texts, _ := reply.([]any)
	for i, text := range texts {
		if text != "" {
			errs[i] = errors.New(text.(string))
		}
	}
	return errs
}
