package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"valkey/testenv"
	"valkey/testenv/traffic"
)

// A client of a cluster is named after its library and its kind, and then after its shard if it has only one.
const (
	goRedisName  = "go-redis"
	valkeyGoName = "valkey-go"
	redisPyName  = "redis-py"

	plainCounter   = "counter"
	pipelines      = "pipeline"
	transactions   = "transaction"
	scripts        = "script"
	shardedChannel = "channel"
	// otherChannel is in another slot of the same shard. valkey-go has both subscriptions on one connection.
	otherChannel = "other-" + shardedChannel
)

const (
	shardWorkers = 2
	// callsMax counts a library's pipeline, and on each shard its counter, transaction, script and workers.
	callsMax = 1 + shardCount*(3+shardWorkers)
	// popMax and a pause together stay below the timeout, which redis-py applies to BLPOP too.
	popMax = 3 * time.Second
)

var libraryNames = []string{goRedisName, valkeyGoName, redisPyName}

func clientOfAll(library, kind string) string { return library + "-" + kind }

func clientOfShard(library, kind string, shard int) string {
	return fmt.Sprint(clientOfAll(library, kind), "-", shard+1)
}

func shardClientNames() []string {
	names := []string{clientOfAll(goRedisName, largeValues)}
	for _, library := range libraryNames {
		names = append(names, clientOfAll(library, pipelines))
		for _, kind := range []string{plainCounter, transactions, scripts, workers, shardedChannel, otherChannel} {
			for shard := range shardCount {
				names = append(names, clientOfShard(library, kind, shard))
			}
		}
	}
	return names
}

// startShardClients is like [site.startClients].
func (s *site) startShardClients(ctx context.Context) (_ *traffic.Application, err error) {
	a := traffic.NewApplication(ctx, slowPace)
	a.ArrivalMax = arrivalMax
	if s.tags, err = s.chooseTags("tag"); err != nil {
		return a, err
	}
	if s.otherTags, err = s.chooseTags("other"); err != nil {
		return a, err
	}
	for _, m := range []*machine{s.application, s.producers} {
		if err := s.awaitShards(ctx, m); err != nil {
			return a, err
		}
	}
	for _, name := range libraryNames {
		if name == redisPyName && s.subject.python == "" {
			continue
		}
		if err := s.startClientsOf(ctx, a, name); err != nil {
			return a, fmt.Errorf("%s: %w", name, err)
		}
	}
	large := newGoRedis(s.dialer(s.application), s.seeds(s.application))
	a.LargeValues(clientOfAll(goRedisName, largeValues), large.client, largeBytes, largeKeysMax)
	return a, a.AwaitService(time.Now(), testenv.Patience)
}

// startClientsOf lets all clients on a machine share the library's one client, as the parts of an application do.
func (s *site) startClientsOf(ctx context.Context, a *traffic.Application, name string) error {
	library, err := s.openLibrary(a, name, s.application, callsMax)
	if err != nil {
		return err
	}
	producer, err := s.openLibrary(a, name, s.producers, shardCount)
	if err != nil {
		return err
	}
	for _, l := range []traffic.Library{library, producer} { // The start of Python must not count as a pause.
		if _, err := l.Pipeline(ctx, s.tags); err != nil {
			return err
		}
	}
	a.Counters(clientOfAll(name, pipelines), library.Pipeline, slices.Concat(s.tags, s.tags)...)
	for shard, tag := range s.tags {
		a.Counters(clientOfShard(name, plainCounter, shard), library.Incr, tag)
		a.Counters(clientOfShard(name, transactions, shard), library.Transaction, tag, tag)
		a.Counters(clientOfShard(name, scripts, shard), library.Script, tag, tag)
		a.Jobs(clientOfShard(name, workers, shard), producer, library, tag, shardWorkers, popMax)

		subscriber, canSubscribe := library.(traffic.ShardedPubSub)
		if !canSubscribe || s.cell.place.movesSlots() { // A move ends the subscriptions of its slots.
			continue
		}
		for kind, tag := range map[string]string{shardedChannel: tag, otherChannel: s.otherTags[shard]} {
			err := a.ShardedChannel(clientOfShard(name, kind, shard), producer.(traffic.ShardedPubSub), subscriber, tag)
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// openLibrary returns a library's client on a machine, for so many calls at once. The application closes it.
func (s *site) openLibrary(
	a *traffic.Application, name string, m *machine, calls int,
) (library traffic.Library, err error) {
	switch name {
	case goRedisName:
		library = newGoRedis(s.dialer(m), s.seeds(m))
	case valkeyGoName:
		library, err = newValkeyGo(s.dialer(m), s.seeds(m))
	default:
		library, err = startRedisPy(s.subject.python, m.Host, s.seeds(m), calls)
	}
	if err == nil {
		a.CloseAtStop(library)
	}
	return library, err
}

// seeds returns the addresses that a cluster client is given: one of its machine's front port, or all of stock's nodes.
func (s *site) seeds(m *machine) []string {
	if m.front == nil {
		return s.cluster.Servers().Addrs()
	}
	return []string{fmt.Sprint(loopback, ":", frontPort)}
}

// awaitShards returns when a machine reaches all shards. Some libraries do not start before that.
func (s *site) awaitShards(ctx context.Context, m *machine) error {
	probe := newGoRedis(s.dialer(m), s.seeds(m))
	defer func() { _ = probe.Close() }() // No call is under way.
	return testenv.Poll(ctx, testenv.Patience, func() error {
		_, err := probe.Pipeline(ctx, s.tags)
		return err
	})
}

// audit holds the counters on the servers to the replies that the clients got.
func (s *site) audit(clients *traffic.Application, outcomes []traffic.Outcome) error {
	read, err := s.counterReader()
	if err != nil {
		return err
	}
	return clients.Audit(outcomes, read)
}
