package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/valkey-io/valkey-go"

	"valkey/internal/slot"
	"valkey/testenv"
	"valkey/testenv/ha"
	"valkey/testenv/traffic"
)

const (
	benchShards = 3
	// requestMax is the timeout for the client libraries. Their defaults are seconds, which would hide how much of a write
	// gap the cluster causes.
	requestMax = 100 * time.Millisecond
	// plainRequestMax is the even shorter timeout of our own minimal client, which shows the shortest gap that the cluster
	// allows.
	plainRequestMax = 30 * time.Millisecond
	// shardLines turns the append-only file on without automatic rewrites, which would distort the figures.
	shardLines = "appendonly yes\nauto-aof-rewrite-percentage 0\n"
)

func (o options) shardOptions() ha.Options {
	return ha.Options{Servers: o.ours, Sentinels: o.ours, DownAfter: o.downAfter, Strict: true, Lines: shardLines}
}

// withShards runs a function on a new strict cluster.
func withShards(ctx context.Context, each ha.Options, shards int, use func(*ha.StrictCluster) error) error {
	dir, err := os.MkdirTemp("", "valkey-ha-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // A temporary folder that stays does no harm.
	c, err := ha.CreateStrictCluster(dir, each, shards)
	if err != nil {
		return err
	}
	first := c.Shards[0]
	defer first.Kill(syscall.SIGKILL, append(first.All(), c.Servers()...)...) //nolint:errcheck // They may have ended.
	if err = c.Launch(ctx); err == nil {
		err = use(c)
	}
	if err != nil {
		return fmt.Errorf("%w\n%s", err, logs(first))
	}
	return nil
}

// shardCrash kills primaries, whose connections close at once.
func shardCrash(ctx context.Context, o options) error {
	return loseShardPrimaries(ctx, o, "shard-crash", syscall.SIGKILL)
}

// shardSilent freezes primaries, which leaves them as silent as the death of their machines would.
func shardSilent(ctx context.Context, o options) error {
	return loseShardPrimaries(ctx, o, "shard-silent", syscall.SIGSTOP)
}

func loseShardPrimaries(ctx context.Context, o options, kind string, signal syscall.Signal) error {
	redis.SetLogger(quiet{})
	s := &side{name: "ours", figures: map[string][]float64{}}
	return withShards(ctx, o.shardOptions(), benchShards, func(c *ha.StrictCluster) error {
		for n := range o.rounds {
			if err := s.loseShardPrimary(ctx, o, c, c.Shards[n%len(c.Shards)], signal); err != nil {
				return err
			}
		}
		report(kind, []*side{s})
		return nil
	})
}

// quiet keeps go-redis' log of lost connections out of the report.
type quiet struct{}

func (quiet) Printf(context.Context, string, ...any) {}

// library is a cluster client library under test.
type library struct {
	name   string
	append func(key, value string) error
	close  func()
}

func openLibraries(ctx context.Context, c *ha.StrictCluster) ([]library, error) {
	valkeyGo, err := valkey.NewClient(valkey.ClientOption{
		InitAddress: c.Servers().Addrs(), ConnWriteTimeout: requestMax, Dialer: net.Dialer{Timeout: requestMax},
	})
	if err != nil {
		return nil, err
	}
	// go-redis does not reload the slot map after a failed connection, and by default reloads it only once a minute.
	goRedis := redis.NewClusterClient(&redis.ClusterOptions{
		Addrs: c.Servers().Addrs(), DialTimeout: requestMax, ReadTimeout: requestMax,
		DialerRetries: 1, ClusterStateReloadInterval: requestMax,
	})
	return []library{
		{
			name:   "go-redis",
			append: func(key, value string) error { return goRedis.Append(ctx, key, value).Err() },
			close:  func() { _ = goRedis.Close() }, // No request is in flight, so an error does not matter.
		},
		{
			name: "valkey-go",
			append: func(key, value string) error {
				ctx, cancel := context.WithTimeout(ctx, requestMax)
				defer cancel()
				return valkeyGo.Do(ctx, valkeyGo.B().Append().Key(key).Value(value).Build()).Error()
			},
			close: valkeyGo.Close,
		},
	}, nil
}

// shardWriter is one library's writer to one shard.
type shardWriter struct {
	*traffic.Writer
	library string
	shard   *ha.Fleet
	// errors collects the failed writes' errors. Read it only after the writer has stopped.
	errors []error
}

// startShardWriter starts writing through l to a new key that belongs to the shard f.
func startShardWriter(l library, f *ha.Fleet) (*shardWriter, error) {
	primary, err := f.Leading()
	if err != nil {
		return nil, err
	}
	runs, err := ha.SlotMap(primary)
	if err != nil {
		return nil, err
	}
	for n := time.Now().UnixNano(); ; n++ {
		key := fmt.Sprint(l.name, ":", n)
		if runs.Of(slot.Of([]byte(key))).State != "owned" {
			continue
		}
		w := &shardWriter{library: l.name, shard: f}
		w.Writer = traffic.StartWriter(key, traffic.TestPace, func(key, value string) error {
			err := l.append(key, value)
			if err != nil {
				w.errors = append(w.errors, err)
			}
			return err
		})
		return w, nil
	}
}

// loseShardPrimary sends signal to the primary of one shard (struck), while each library writes to every shard.
func (s *side) loseShardPrimary(
	ctx context.Context, o options, c *ha.StrictCluster, struck *ha.Fleet, signal syscall.Signal,
) error {
	old, err := struck.Leading()
	if err != nil {
		return err
	}
	libraries, err := openLibraries(ctx, c)
	if err != nil {
		return err
	}
	var writers []*shardWriter
	stop := sync.OnceFunc(func() {
		for _, w := range writers {
			w.Stop()
		}
		for _, l := range libraries {
			l.close()
		}
	})
	defer stop()
	for _, l := range libraries {
		for _, f := range c.Shards {
			w, err := startShardWriter(l, f)
			if err != nil {
				return err
			}
			writers = append(writers, w)
		}
	}
	plain, err := startShardWriter(library{name: "plain", append: c.Servers().Appender(old, plainRequestMax)}, struck)
	if err != nil {
		return err
	}
	writers = append(writers, plain)
	if err := testenv.Pause(ctx, settle); err != nil {
		return err
	}
	at := time.Now()
	if err := syscall.Kill(old.PID, signal); err != nil {
		return err
	}
	for _, w := range writers {
		if err := w.Await(ctx); err != nil {
			return fmt.Errorf("%s on %s: %w", w.library, w.shard.Name(), err)
		}
	}
	if err := testenv.Pause(ctx, warmUp); err != nil {
		return err
	}
	stop()
	if err := errors.Join(struck.Kill(syscall.SIGKILL, old), struck.Start(old), c.AwaitWhole(ctx)); err != nil {
		return err
	}
	return s.addShardFigures(writers, struck, at, o.downAfter)
}

// addShardFigures records each writer's figures, subtracting down-after from the write gaps of the shard that failed.
func (s *side) addShardFigures(writers []*shardWriter, struck *ha.Fleet, at time.Time, downAfter time.Duration) error {
	for _, w := range writers {
		primary, err := w.shard.Leading()
		if err != nil {
			return err
		}
		lost, err := w.Lost(primary.Get)
		if err != nil {
			return err
		}
		s.add("4 acknowledged writes lost", float64(lost))
		if w.shard == struck {
			s.add("1 gap - down-after, "+w.library+", ms", ms(w.Gap(at)-downAfter))
			continue
		}
		s.add("2 other shards' errors, "+w.library, float64(len(w.errors)))
		if len(w.errors) > 0 {
			fmt.Printf("%s on %s, while %s failed: %v\n", w.library, w.shard.Name(), struck.Name(), w.errors[0])
		}
		s.add("3 other shards' gap, "+w.library+", ms", ms(w.Gap(at)))
	}
	return nil
}
