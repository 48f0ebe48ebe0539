package main

import (
	"context"
	"crypto/tls"
	_ "embed"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/redis/go-redis/v9"
	"github.com/valkey-io/valkey-go"

	"valkey/testenv/lab"
)

// clients returns two clients of each library, which use the library's built-in redirections and retries.
func (f *clusterFleet) clients() (all []*client, err error) {
	for range 2 {
		for _, open := range []func(*lab.Host, []string) (session, error){openRedisPy, openValkeyGo, openGoRedis} {
			s, err := open(f.users, f.view.Addrs())
			if errors.Is(err, errNoRedisPy) {
				f.say("!!! SKIPPED a client: %v", err)
				continue
			} else if err != nil {
				return nil, err
			}
			all = append(all, &client{host: f.users, session: &retrying{session: s, kills: &f.kills}})
		}
	}
	return all, nil
}

// retrying wraps a client library that resends a request if its connection breaks. In this fleet only a kill breaks a
// connection.
type retrying struct {
	session
	kills *atomic.Int64
	// cutOff is true if the last request overlapped a kill.
	cutOff bool
}

func (r *retrying) do(commands ...[]any) (any, error) {
	before := r.kills.Load()
	reply, err := r.session.do(commands...)
	r.cutOff = before%2 == 1 || r.kills.Load() != before
	if err != nil {
		// The prefix keeps err from counting as a refusal (not executed), since an earlier attempt may have been executed.
		err = fmt.Errorf("sent, and then: %w", err)
	}
	return reply, err
}

func (r *retrying) repeats() int {
	if r.cutOff {
		return 1
	}
	return 0
}

type goRedisCluster struct{ *redis.ClusterClient }

func openGoRedis(h *lab.Host, addrs []string) (session, error) {
	return goRedisCluster{redis.NewClusterClient(&redis.ClusterOptions{
		Addrs: addrs, DialTimeout: dialMax, ReadTimeout: patient,
		Dialer: h.Dialer().Within(dialMax),
	})}, nil
}

func (c goRedisCluster) do(commands ...[]any) (any, error) { return sendByGoRedis(c, commands) }

func (c goRedisCluster) close() { _ = c.Close() } // No request is in flight.

type valkeyGoCluster struct{ valkey.Client }

func openValkeyGo(h *lab.Host, addrs []string) (session, error) { return newValkeyGo(h, addrs) }

func newValkeyGo(h *lab.Host, addrs []string) (valkeyGoCluster, error) {
	c, err := valkey.NewClient(valkey.ClientOption{
		InitAddress: slices.Clone(addrs),
		DialCtxFn: func(ctx context.Context, addr string, _ *net.Dialer, _ *tls.Config) (net.Conn, error) {
			return h.Dialer().Within(dialMax)(ctx, "tcp", addr)
		},
	})
	return valkeyGoCluster{c}, err
}

func (c valkeyGoCluster) do(commands ...[]any) (any, error) {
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

func (c valkeyGoCluster) build(commands [][]any) (batch valkey.Commands) {
	for _, words := range texts(commands) {
		key := keyIndex(words[0])
		batch = append(batch, c.B().Arbitrary(words[:key]...).Keys(words[key]).Args(words[key+1:]...).Build())
	}
	return batch
}

// keyIndex returns where a command of the workload has its first key.
func keyIndex(name string) int {
	if name == "EVAL" {
		return 3
	}
	return 1
}

func (c valkeyGoCluster) close() { c.Close() }

func texts(commands [][]any) (all [][]string) {
	for _, command := range commands {
		var words []string
		for _, word := range command {
			words = append(words, fmt.Sprint(word))
		}
		all = append(all, words)
	}
	return all
}

//go:embed testdata/cluster.py
var redisPyProgram string

func openRedisPy(h *lab.Host, addrs []string) (session, error) {
	p, err := startRedisPy(h, redisPyProgram, strings.Join(addrs, ","))
	if err != nil {
		return nil, err
	}
	// Probe once, so that a client that never works is not mistaken for a client that loses nothing.
	_, err = p.do([]any{"GET", "probe"})
	return p, err
}
