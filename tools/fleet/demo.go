package main

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"

	"valkey/testenv"
	"valkey/testenv/ha"
)

const (
	demoKey    = "demo:written"
	warmUp     = time.Second     // How long the client writes before the primary is killed.
	failureMax = 2 * time.Minute // Time limit for writes to resume.
	afterwards = 2 * time.Second // afterwards is how long the client keeps writing after writes have resumed.
)

// silent is a go-redis logger that discards its messages about lost connections.
type silent struct{}

func (silent) Printf(context.Context, string, ...any) {}

// demo kills the primary while a go-redis client writes, and prints a timeline of the failover.
func demo(ctx context.Context, o options) error {
	if o.isSharded() {
		return shardsDemo(ctx, o)
	}
	redis.SetLogger(silent{})
	f, primary, err := bring(ctx, o)
	if err != nil {
		return err
	}
	topology(f)
	w, err := newDemoWriter(f)
	if err != nil {
		return err
	}
	defer w.close()
	fmt.Printf("\na client writes through the sentinels, one write after the other, to %s\n", primary.Name)
	ctx, cancel := context.WithTimeout(ctx, failureMax)
	defer cancel()
	if err := w.client.Del(ctx, demoKey).Err(); err != nil {
		return fmt.Errorf("the client cannot write: %w", err)
	}
	var writing sync.WaitGroup
	stop := make(chan struct{})
	writing.Go(func() { w.run(ctx, stop) }) // The goroutine runs until finish closes stop and waits for it.
	finish := sync.OnceFunc(func() { close(stop); writing.Wait() })
	defer finish()
	if err := testenv.Pause(ctx, warmUp); err != nil {
		return err
	}
	tell, err := listen(ctx, f)
	if err != nil {
		return err
	}
	defer tell.close()

	at := time.Now()
	tell.from(at)
	w.from(at)
	evidence := fmt.Sprint(f.Options.DownAfter, " of silence")
	if f.Options.CrashAfter != 0 {
		evidence = fmt.Sprint(f.Options.CrashAfter, " of refused connections")
	}
	if hasRecoveryTime(f) {
		evidence = "a tenth of the recovery time"
	}
	fmt.Printf("\n     0 ms  SIGKILL to %s (sentinels find it down after %s)\n", primary.Name, evidence)
	if err := f.Kill(syscall.SIGKILL, primary); err != nil {
		return err
	}
	select {
	case first := <-w.resumed:
		fmt.Printf("%6d ms  first write after it is acknowledged\n", first.Sub(at).Milliseconds())
	case <-ctx.Done():
		return fmt.Errorf("no write was acknowledged after the failure: %w (logs in %s)", ctx.Err(), f.Dir)
	}
	if err := testenv.Pause(ctx, afterwards); err != nil {
		return err
	}
	finish()
	if err := w.report(ctx, f); err != nil {
		return err
	}
	fmt.Printf("\n%s comes back, and will follow the new primary\n", primary.Name)
	f, primary, err = bring(ctx, o)
	if err == nil {
		topology(f)
		fmt.Printf("\nThe primary is now %s:\n\n  %s set greeting hello\n", primary.Name, cli(f, primary, o.bin))
	}
	return err
}

// demoWriter appends numbers to a key through go-redis.
type demoWriter struct {
	client *redis.Client
	// resumed receives the time of the first write that is acknowledged after the failure.
	resumed chan time.Time

	mu sync.Mutex
	// since is the time of the failure, or zero before it.
	since time.Time
	acked []int
	fails int
}

func newDemoWriter(f *ha.Fleet) (*demoWriter, error) {
	// A URL avoids the library's option field "MasterName", as that word is banned from identifiers here.
	addrs := f.SentinelAddrs()
	o, err := redis.ParseFailoverURL(fmt.Sprintf("redis://%s?master_name=%s&addr=%s&max_retries=-1&dial_timeout=500ms&"+
		"read_timeout=500ms", addrs[0], ha.Name, strings.Join(addrs[1:], "&addr=")))
	if err != nil {
		return nil, err
	}
	return &demoWriter{resumed: make(chan time.Time, 1), client: redis.NewFailoverClient(o)}, nil
}

func (w *demoWriter) close() { _ = w.client.Close() } // No request is in flight.

func (w *demoWriter) from(at time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.since = at
}

func (w *demoWriter) run(ctx context.Context, stop <-chan struct{}) {
	for n := 1; ; n++ {
		select {
		case <-stop:
			return
		default:
		}
		began := time.Now()
		err := w.client.Append(ctx, demoKey, strconv.Itoa(n)+",").Err()
		w.mu.Lock()
		if err == nil {
			w.acked = append(w.acked, n)
			if !w.since.IsZero() && began.After(w.since) {
				select {
				case w.resumed <- time.Now():
				default: // An earlier write has been reported.
				}
			}
		} else {
			w.fails++
		}
		w.mu.Unlock()
		if err != nil && testenv.Pause(ctx, time.Millisecond) != nil {
			return
		}
	}
}

// report prints how many writes were acknowledged, and how many of those the new primary lacks.
func (w *demoWriter) report(ctx context.Context, f *ha.Fleet) error {
	text, err := w.client.Get(ctx, demoKey).Result()
	if err != nil {
		return fmt.Errorf("read what was written: %w", err)
	}
	held := map[string]bool{}
	for n := range strings.SplitSeq(text, ",") {
		held[n] = true
	}
	lost := 0
	for _, n := range w.acked {
		if !held[strconv.Itoa(n)] {
			lost++
		}
	}
	fmt.Printf("\nwrites acknowledged %d, refused or unanswered %d, acknowledged and lost %d\n",
		len(w.acked), w.fails, lost)
	return lossInStrictMode(f, lost)
}

// lossInStrictMode returns an error with the mark of lost data if a fleet has lost writes that it promised to keep.
func lossInStrictMode(f *ha.Fleet, lost int) error {
	if lost == 0 || !f.Options.Strict {
		return nil
	}
	return fmt.Errorf("%s: strict mode has lost %d acknowledged writes (logs in %s)", testenv.LostData, lost, f.Dir)
}

// narrator prints the first occurrence of each sentinel event in story, with the time since the failure.
type narrator struct {
	subscriptions []*redis.PubSub
	clients       []*redis.Client

	mu    sync.Mutex
	since time.Time
	told  map[string]bool
}

// story maps the sentinel events of a failover to the explanations that are printed.
var story = map[string]string{
	"+sdown":          "detected: a sentinel finds the primary down",
	"+odown":          "agreed: enough of them do",
	"+selected-slave": "chosen: the replica to take over",
	"+promoted-slave": "promoted: it is a primary now",
	"+switch-master":  "announced: sentinels give clients the new address",
}

// listen subscribes to every sentinel.
func listen(ctx context.Context, f *ha.Fleet) (*narrator, error) {
	n := &narrator{told: map[string]bool{}}
	for _, s := range f.Sentinels {
		c := redis.NewClient(&redis.Options{Addr: s.Addr})
		p := c.PSubscribe(ctx, "*")
		n.clients, n.subscriptions = append(n.clients, c), append(n.subscriptions, p)
		if _, err := p.Receive(ctx); err != nil {
			n.close()
			return nil, fmt.Errorf("listen to %s: %w", s.Name, err)
		}
		go func() { // The goroutine ends when the subscription is closed.
			for m := range p.Channel() {
				n.hear(s, m)
			}
		}()
	}
	return n, nil
}

func (n *narrator) from(at time.Time) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.since = at
}

func (n *narrator) hear(s *ha.Node, m *redis.Message) {
	ms := time.Now()
	n.mu.Lock()
	defer n.mu.Unlock()
	about := strings.HasPrefix(m.Payload, "master ") || m.Channel != "+sdown" // Ignore a replica's +sdown.
	if meaning := story[m.Channel]; meaning != "" && about && !n.since.IsZero() && !n.told[m.Channel] {
		n.told[m.Channel] = true
		fmt.Printf("%6d ms  %s (%s on %s)\n", ms.Sub(n.since).Milliseconds(), meaning, m.Channel, s.Name)
	}
}

func (n *narrator) close() {
	for i, p := range n.subscriptions {
		_ = p.Close() // This also ends the goroutine that reads p.
		_ = n.clients[i].Close()
	}
}
