package main

import (
	"context"
	_ "embed"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"

	"valkey/testenv/ha"
	"valkey/testenv/history"
	"valkey/testenv/lab"
)

// The "unchanged" clients are client libraries with their default settings, which know only the fleet's name and its
// sentinels. Nothing observes what they send. They push unique numbers onto a list, so the list itself shows what was
// executed, and how often.

const (
	listKey = "pushes"
	// pushesMax is the most pushes in a pipeline. Each push is followed by an EXISTS on a key name of paddingBytes, so
	// that a pipeline spans several packets and socket reads without filling the disks.
	pushesMax    = 16
	paddingBytes = 6 << 10
	// pipelineThinks is how many times longer the stock-library clients pause between requests than the other clients.
	pipelineThinks = 10
	// goRedisDialMax is go-redis' default dial timeout, which a custom dialer has to enforce itself.
	goRedisDialMax = 5 * time.Second
	// orphanedAfter is how long a pipeline may go unanswered by a repaired fleet before it is interrupted.
	orphanedAfter = 2 * time.Second
)

// pipeliner is an unchanged client: a client library with its default settings.
type pipeliner interface {
	// pipeline sends commands without a transaction, and returns the error that the application sees for each.
	pipeline(commands [][]any) []error
	close()
}

func (f *sentinelFleet) unchangedClients(h *lab.Host) ([]*client, error) {
	sentinels := f.view.SentinelAddrs()
	goRedis, err := openGoRedisFailover(h, sentinels)
	if err != nil {
		return nil, err
	}
	all := []*client{{host: h, unchanged: goRedis}}
	python, err := startRedisPy(h, redisPySentinelProgram, strings.Join(sentinels, ","), ha.Name)
	if errors.Is(err, errNoRedisPy) {
		f.say("!!! SKIPPED a client: %v", err)
		return all, nil
	}
	return append(all, &client{host: h, unchanged: python}), err
}

// push sends one pipeline, and records each push in the journal.
func (w *workload) push(c *client, rng *rand.Rand) error {
	var commands [][]any
	writes, padding := make([]history.Write, 1+rng.IntN(pushesMax)), strings.Repeat("x", paddingBytes)
	for i := range writes {
		writes[i] = w.Begin()
		list := partKey(listKey, w.partOf(writes[i].Number))
		commands = append(commands, []any{"RPUSH", list, writes[i].Number}, []any{"EXISTS", "{" + list + "}" + padding})
	}
	errs := c.unchanged.pipeline(commands)
	for i, write := range writes {
		w.record(c, write, errs[2*i])
	}
	return errors.Join(errs...)
}

type goRedisFailover struct{ *redis.Client }

// openGoRedisFailover creates a go-redis FailoverClient. Besides the name and the sentinels it sets only the dialer,
// which connects from host h.
func openGoRedisFailover(h *lab.Host, sentinels []string) (pipeliner, error) {
	o, err := failoverOptions(sentinels)
	if err != nil {
		return nil, err
	}
	o.Dialer = h.Dialer().Within(goRedisDialMax)
	return goRedisFailover{redis.NewFailoverClient(o)}, nil
}

func (c goRedisFailover) pipeline(commands [][]any) []error { return pipelineByGoRedis(c, commands) }

func pipelineByGoRedis(c redis.UniversalClient, commands [][]any) []error {
	ctx, p := context.Background(), c.Pipeline()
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

func (c goRedisFailover) close() { _ = c.Close() } // No request is in flight.

//go:embed testdata/sentinel.py
var redisPySentinelProgram string

func (p *redisPy) pipeline(commands [][]any) []error {
	reply, err := p.do(commands...)
	errs := slices.Repeat([]error{err}, len(commands))
	texts, _ := reply.([]any)
	for i, text := range texts {
		if text != "" {
			errs[i] = errors.New(text.(string))
		}
	}
	return errs
}

// interruptOrphans aborts the pipelines that have been waiting since an earlier fault, and returns their number.
// redis-py has no timeout, so it waits forever if a partition delays a reply and the server's machine then disappears.
// Call it only while the fleet is healthy: during a fault, a hanging client is a finding.
func (w *workload) interruptOrphans() (n int) {
	for _, c := range w.clients {
		python, ok := c.unchanged.(*redisPy)
		if !ok {
			continue
		}
		if at := python.askedAt.Load(); at != nil && time.Since(*at) > orphanedAfter {
			_ = python.process.Process.Signal(syscall.SIGUSR1) // If the process has ended, the next request finds out.
			n++
		}
	}
	return n
}
