package main

import (
	"errors"
	"math/rand/v2"
	"strings"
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
	Close()
}

func (f *sentinelFleet) unchangedClients(h *lab.Host) ([]*client, error) {
	o := f.view.FailoverOptions()
	o.Dialer = h.Dialer().Within(goRedisDialMax)
	all := []*client{{host: h, unchanged: goRedis{redis.NewFailoverClient(o)}}}
	python, err := f.startRedisPy(h, redisPySentinelProgram, strings.Join(f.view.SentinelAddrs(), ","), ha.Name)
	if python == nil {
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

// interruptOrphans aborts the pipelines that have been waiting since an earlier fault, and returns their number.
// redis-py has no timeout, so it waits forever if a partition delays a reply and the server's machine then disappears.
// Call it only while the fleet is healthy: during a fault, a hanging client is a finding.
func (w *workload) interruptOrphans() (n int) {
	for _, c := range w.clients {
		if python, ok := c.unchanged.(*redisPy); ok && python.canHang && python.Interrupt(orphanedAfter) {
			n++
		}
	}
	return n
}
