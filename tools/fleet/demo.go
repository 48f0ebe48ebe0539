package main

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"

	"valkey/testenv"
	"valkey/testenv/ha"
	"valkey/testenv/traffic"
)

const (
	demoKey    = "demo:written"
	callMax    = 500 * time.Millisecond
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
	options := f.FailoverOptions()
	options.MaxRetries = -1
	options.DialTimeout, options.ReadTimeout = callMax, callMax
	client := redis.NewFailoverClient(options)
	defer client.Close() //nolint:errcheck // No request is in flight.
	fmt.Printf("\na client writes through the sentinels, one write after the other, to %s\n", primary.Name)
	ctx, cancel := context.WithTimeout(ctx, failureMax)
	defer cancel()
	if err := client.Del(ctx, demoKey).Err(); err != nil {
		return fmt.Errorf("the client cannot write: %w", err)
	}
	write := func(key, value string) error { return client.Append(ctx, key, value).Err() }
	w := traffic.StartWriter(demoKey, traffic.FlatOut, write)
	defer w.Stop()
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
	if err := w.Await(ctx); err != nil {
		return fmt.Errorf("after the failure, %w (logs in %s)", err, f.Dir)
	}
	fmt.Printf("%6d ms  first write after it is acknowledged\n", time.Since(at).Milliseconds())
	if err := testenv.Pause(ctx, afterwards); err != nil {
		return err
	}
	w.Stop()
	lost, err := w.Lost(func(key string) (string, error) { return client.Get(ctx, key).Result() })
	if err != nil {
		return fmt.Errorf("read what was written: %w", err)
	}
	fmt.Printf("\nwrites acknowledged %d, refused or unanswered %d, acknowledged and lost %d\n",
		len(w.Acked()), w.Failures, lost)
	if err := lossInStrictMode(f, lost); err != nil {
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
