package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"valkey/testenv"
	"valkey/testenv/history"
	"valkey/testenv/lab"
)

const (
	// objectLife is how long all clients share one object of each kind before they move on to new ones. Short histories
	// keep the linearizability search quick, because it is exponential in the number of unknown outcomes.
	objectLife = 2 * time.Second
	// backOff is a client's pause after a failure.
	backOff = 20 * time.Millisecond

	journalKey = "journal"
	// journalsMax is how many parts the journal (the collection of all written numbers) has in a strict cluster, so that
	// every shard has some. Each part is a set and a list.
	journalsMax = 8
	scanCount   = 10_000
)

// session is a client's connection to the fleet. If Do gets several commands, it sends them as a transaction.
type session interface {
	Do(commands ...[]any) (any, error)
	Close()
}

// repeater is a session that may send a request more than once.
type repeater interface {
	// repeats returns how many extra times the last request may have been executed.
	repeats() int
}

// client makes requests one at a time, and records them.
type client struct {
	session
	// unchanged replaces the field session if the client is a stock library with its default settings.
	unchanged pipeliner
	host      *lab.Host
	readsOnly bool

	id         int
	operations []history.Operation
	lookups    []history.Lookup
	// repeated counts the writes that the client library resent, among those that are checked for linearizability.
	repeated int
	// wrote holds, for each part of the journal, the start time of the client's last acknowledged write, as a
	// time.Duration since the start of the run.
	wrote [journalsMax]atomic.Int64
}

// workload drives the clients of a run. Their records may be read only after it has stopped.
type workload struct {
	history.Recorder
	clients []*client
	// thinkMax is a client's longest pause after a successful request.
	thinkMax     time.Duration
	from, until  time.Duration
	acknowledged atomic.Int64
	// journals is the number of parts into which the journal (the collection of all written numbers) is split, each under
	// its own keys.
	journals int
	// newest holds, for each part of the journal, the last number whose write was acknowledged.
	newest [journalsMax]atomic.Int64
	// run calls a function on a goroutine that ends with the workload.
	run  func(func(context.Context))
	stop func()
}

// partOf returns the index of the journal part in which a written number is stored.
func (w *workload) partOf(number int64) int { return int(number) % w.journals }

// partKey returns the key of the set or list that holds one part of the journal. For the first part, the key is just
// name.
func partKey(name string, part int) string {
	if part == 0 {
		return name
	}
	return fmt.Sprint(name, "-", part)
}

func startWorkload(clients []*client, o options, began time.Time) *workload {
	w := &workload{clients: clients, thinkMax: o.think, from: time.Since(began), journals: 1}
	w.Began = began
	if o.mode == strictCluster {
		w.journals = journalsMax
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	w.run = func(f func(context.Context)) { running.Go(func() { f(ctx) }) } // The goroutine ends when stop is called.
	for i, c := range clients {
		c.id = i
		w.run(func(ctx context.Context) { w.drive(ctx, c, rand.New(rand.NewPCG(o.seed, uint64(i+1)))) })
	}
	w.stop = func() {
		w.until = time.Since(began)
		cancel()
		running.Wait()
	}
	return w
}

func (w *workload) close() {
	for _, c := range w.clients {
		if c.unchanged != nil {
			c.unchanged.Close()
		} else {
			c.Close()
		}
	}
}

func (w *workload) drive(ctx context.Context, c *client, rng *rand.Rand) {
	for {
		next, thinkMax := w.requestAny, w.thinkMax
		if c.unchanged != nil {
			next, thinkMax = w.push, pipelineThinks*w.thinkMax
		}
		if c.readsOnly {
			next = w.readAny
		}
		err := next(c, rng)
		think := time.Duration(rng.Int64N(int64(thinkMax) + 1))
		if err != nil {
			think = backOff
		}
		if testenv.Pause(ctx, think) != nil {
			return
		}
	}
}

// requestAny makes one random request: it adds a unique number to the journal, looks one up, or operates on a key whose
// history is checked for linearizability.
func (w *workload) requestAny(c *client, rng *rand.Rand) error {
	switch i := rng.IntN(len(kinds) + 2); i {
	case len(kinds):
		return w.addToJournal(c)
	case len(kinds) + 1:
		return w.lookUp(c, rng)
	default:
		verbs := kinds[i].verbs
		action := history.Action{Verb: verbs[rng.IntN(len(verbs))], Value: w.Number()}
		return w.operate(c, objectName(kinds[i], time.Since(w.Began)), action)
	}
}

// readAny makes one request that changes nothing.
func (w *workload) readAny(c *client, rng *rand.Rand) error {
	if rng.IntN(2) == 0 {
		return w.lookUp(c, rng)
	}
	k := kinds[rng.IntN(len(kinds))]
	return w.operate(c, objectName(k, time.Since(w.Began)), history.Action{Verb: k.verbs[0]})
}

func objectName(k kind, at time.Duration) string {
	return fmt.Sprintf("%s-%04d", k.name, at.Truncate(objectLife)/time.Second)
}

func (w *workload) request(c *client, commands ...[]any) (history.Span, []string, error) {
	span := history.Span{Client: c.id, Call: time.Since(w.Began)}
	reply, err := c.Do(commands...)
	span.Return, span.Outcome = time.Since(w.Began), history.OutcomeOf(err)
	if err != nil {
		return span, nil, err
	}
	w.acknowledged.Add(1)
	return span, flatten(reply), nil
}

func (w *workload) operate(c *client, object string, a history.Action) error {
	span, reply, err := w.request(c, commands(object, a)...)
	c.operations = append(c.operations, history.Operation{Span: span, Object: object, Action: a, Reply: reply})
	if r, ok := c.session.(repeater); ok && a.Writes() { // To the server, each resend is a separate write.
		span.Outcome = history.Unknown
		for range r.repeats() {
			c.operations = append(c.operations, history.Operation{Span: span, Object: object, Action: a})
			c.repeated++
		}
	}
	return err
}

func (w *workload) addToJournal(c *client) error {
	write := w.Begin()
	part := w.partOf(write.Number)
	_, err := c.Do([]any{"SADD", partKey(journalKey, part), write.Number})
	w.record(c, write, err)
	if err == nil {
		w.newest[part].Store(write.Number)
	}
	return err
}

// record ends a client's tracked write.
func (w *workload) record(c *client, write history.Write, err error) {
	write.Client, write.Retried = c.id, c.unchanged != nil
	if w.End(write, err).Outcome == history.Acknowledged {
		w.acknowledged.Add(1)
		c.wrote[w.partOf(write.Number)].Store(int64(write.Call))
	}
}

// lookUp reads the newest acknowledged number from a random part of the journal (the collection of all written
// numbers). A stale server is most likely to lack that number.
func (w *workload) lookUp(c *client, rng *rand.Rand) error {
	part := rng.IntN(w.journals)
	n := w.newest[part].Load()
	span, reply, err := w.request(c, []any{"SISMEMBER", partKey(journalKey, part), n})
	found := slices.Equal(reply, []string{"1"})
	c.lookups = append(c.lookups, history.Lookup{Span: span, Number: n, Found: found})
	return err
}

// wroteSince returns an error unless, since the time from, clients on the given hosts have had a write acknowledged in
// every part of the journal. If hosts is empty, all clients count.
func (w *workload) wroteSince(from time.Duration, hosts []*lab.Host) error {
	for part := range w.journals {
		wrote := func(c *client) bool {
			return time.Duration(c.wrote[part].Load()) > from && (len(hosts) == 0 || slices.Contains(hosts, c.host))
		}
		if !slices.ContainsFunc(w.clients, wrote) {
			return fmt.Errorf("none is to %s", partKey(journalKey, part))
		}
	}
	return nil
}

// unchangedWroteSince returns an error unless every client that uses a stock library with default settings has written
// to every part of the journal since the time from.
func (w *workload) unchangedWroteSince(from time.Duration) error {
	for _, c := range w.clients {
		for part := range w.journals {
			if c.unchanged != nil && time.Duration(c.wrote[part].Load()) <= from {
				return fmt.Errorf("client %d (%T on %s) does not", c.id, c.unchanged, c.host.Name)
			}
		}
	}
	return nil
}

// readBack reads every object (a key checked for linearizability) one last time, so that a write that was lost long
// after its last use is detected too. It returns the numbers in the journal: each member of the sets once, and each
// element of the lists as often as it occurs.
func (w *workload) readBack() ([]int64, error) {
	c := w.clients[len(w.clients)-1]
	for at := w.from; at < w.until+2*objectLife; at += objectLife {
		for _, k := range kinds {
			if err := w.operate(c, objectName(k, at), history.Action{Verb: k.verbs[0]}); err != nil {
				return nil, err
			}
		}
	}
	var held []string
	for part := range w.journals {
		members, err := c.scan(partKey(journalKey, part))
		if err != nil {
			return nil, err
		}
		pushed, err := c.Do([]any{"LRANGE", partKey(listKey, part), 0, -1})
		if err != nil {
			return nil, err
		}
		held = slices.Concat(held, members, flatten(pushed))
	}
	return history.ParseNumbers(held)
}

// scan returns each member of a set once.
func (c *client) scan(key string) (members []string, err error) {
	for cursor := "0"; ; {
		reply, err := c.Do([]any{"SSCAN", key, cursor, "COUNT", scanCount})
		if err != nil {
			return nil, err
		}
		page := flatten(reply)
		if len(page) == 0 {
			return nil, fmt.Errorf("SSCAN answers %v", reply)
		}
		members, cursor = append(members, page[1:]...), page[0]
		if cursor == "0" {
			slices.Sort(members)
			return slices.Compact(members), nil
		}
	}
}
