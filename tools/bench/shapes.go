package main

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"valkey/testenv"
)

// shapes lists workloads that resemble production. Each gets a fresh server, started with arguments.
var shapes = []struct {
	name, arguments string
	measure         func(*shape) error
}{
	{"large values", "", (*shape).largeValues},
	{"AOF and two replicas", durableArguments, (*shape).replicated},
	{"one loop", "", (*shape).lightLoad},
	{"four loops", "--io-threads 4", (*shape).lightLoad},
	{"an empty server", "", (*shape).atRest},
	{"short connections", "", (*shape).shortConnections},
	{"10,000 connections", "--maxclients 11000", (*shape).idleCrowd},
	{"200 subscribers", "", (*shape).fanOut},
	{"MIGRATE", "", (*shape).migration},
	{"collections", "", (*shape).collections},
	{"sampling", "", (*shape).sampling},
	{"sets of 100 integers", "", (*shape).integerSets},
	{"fractional scores", "--enable-debug-command yes", (*shape).fractionalScores},
	{"drifting sizes in a cache", "--maxmemory 200mb --maxmemory-policy allkeys-lru", (*shape).driftingCache},
	{"drifting sizes, overwritten", "", (*shape).driftingValues},
	{"LRU", "--maxmemory-policy allkeys-lru", (*shape).newWorkingSet},
	{"LFU", "--maxmemory-policy allkeys-lfu", (*shape).newWorkingSet},
	{"idle TLS clients", "", (*shape).idleSecure},
	{"full cache and a transaction", cacheArguments, peak((*shape).largeTransaction)},
	{"full cache and blocked clients", cacheArguments, peak((*shape).blockedClients)},
	{"full cache and stalled readers", cacheArguments, peak((*shape).stalledReaders)},
	{"full cache and bursts of HGETALL", cacheArguments, peak((*shape).hashBursts)},
}

const durableArguments = "--appendonly yes --auto-aof-rewrite-percentage 0 --repl-diskless-sync-delay 0"

// shape is one run of an entry of shapes.
type shape struct {
	options
	*meter
	name   string
	side   *side
	server *testenv.Server
	// replica, if set, gets a row for its CPU time too.
	replica *testenv.Server
}

func measureShapes(o options, s *side) error {
	for _, kind := range shapes {
		if !o.match.MatchString(kind.name) {
			continue
		}
		err := withServer(o, s.path, func(srv *testenv.Server) error {
			m, err := newMeter(srv)
			if err != nil {
				return err
			}
			defer m.client.Close()
			return kind.measure(&shape{options: o, meter: m, name: kind.name, side: s, server: srv})
		}, strings.Fields(kind.arguments)...)
		if err != nil {
			return fmt.Errorf("%s: %w", kind.name, err)
		}
	}
	return nil
}

func (x *shape) add(row string, figure float64) { x.side.add(x.name+", "+row, figure) }

// cpu runs work, which performs n operations, and adds a row with the CPU time per operation.
func (x *shape) cpu(row string, n int, work func() error) error {
	if x.replica == nil {
		return x.cpuOf(x.server, row+": CPU µs/op", n, work)
	}
	return x.cpuOf(x.replica, row+": a replica's CPU µs/op", n, func() error {
		return errors.Join(x.cpuOf(x.server, row+": CPU µs/op", n, work), x.awaitReplicas())
	})
}

func (x *shape) cpuOf(srv *testenv.Server, row string, n int, work func() error) error {
	before, errBefore := testenv.CPUTime(srv.PID())
	err := work()
	after, errAfter := testenv.CPUTime(srv.PID())
	x.add(row, micros(after-before)/float64(n))
	return errors.Join(err, errBefore, errAfter)
}

// repeat measures n requests of c from all clients, cycling through the given number of keys. An unmeasured first pass
// touches each key once.
func (x *shape) repeat(row string, c command, n, keys int) error {
	l := load{addr: x.server.Addr, command: c, clients: x.clients, pipeline: 1, keys: keys}
	key := 0
	run := func(n int) error {
		_, err := l.drive(func(_ time.Duration, sent int) bool { return sent < n }, func() int {
			key = (key + 1) % keys
			return key
		})
		return err
	}
	if err := run(keys); err != nil {
		return err
	}
	return x.cpu(row, n, func() error { return run(n) })
}

func (x *shape) largeValues() error {
	return errors.Join(
		x.repeat("SET of 1 MB", set(million), 2000, 200), x.repeat("GET of 1 MB", get(million), 2000, 200),
		x.repeat("SET of 100 KB", set(100_000), 20_000, 2000), x.repeat("GET of 100 KB", get(100_000), 20_000, 2000))
}

func (x *shape) replicated() error {
	host, port, _ := net.SplitHostPort(x.server.Addr) // The address has been dialed, so it is valid.
	arguments := append(strings.Fields(durableArguments), "--replicaof", host, port)
	return withServer(x.options, x.side.path, func(*testenv.Server) error {
		return withServer(x.options, x.side.path, func(replica *testenv.Server) error {
			x.replica = replica
			if err := x.awaitReplicas(); err != nil {
				return err
			}
			return errors.Join(x.lightLoad(), x.repeat("SET of 10 KB", set(10_000), 15_000, 5000),
				x.repeat("SET of 100 KB", set(100_000), 2000, 500))
		}, arguments...)
	}, arguments...)
}

func (x *shape) awaitReplicas() error {
	if _, err := x.call("SET", "mark", "1"); err != nil {
		return err
	}
	if n, err := x.call("WAIT", "2", "15000"); n != "2" {
		return errors.Join(err, fmt.Errorf("%s of two replicas have caught up", n))
	}
	return nil
}

// withClients connects n clients, calls f with them, and closes them.
func withClients(n int, dial func() (*testenv.Client, error), f func([]*testenv.Client) error) error {
	var clients []*testenv.Client
	defer func() {
		for _, c := range clients {
			c.Close()
		}
	}()
	for range n {
		c, err := dial()
		if err != nil {
			return err
		}
		clients = append(clients, c)
	}
	return f(clients)
}

func (x *shape) dial() (*testenv.Client, error) { return testenv.Dial(x.server.Addr) }

// lightLoad sends a SET each millisecond, from the clients in turn.
func (x *shape) lightLoad() error {
	return withClients(x.clients, x.dial, func(clients []*testenv.Client) error {
		<-time.After(time.Second) // Let the startup work finish, so that it is not measured.
		request, _ := set(x.valueBytes).request()
		tick := time.NewTicker(time.Millisecond)
		defer tick.Stop()
		n := int(x.span().Milliseconds())
		return x.cpu("1,000 SETs/s", n, func() (err error) {
			for i := 0; i < n && err == nil; i++ {
				<-tick.C
				err = ask(clients[i%len(clients)], request, 1)
			}
			return err
		})
	})
}

func (x *shape) atRest() error {
	<-time.After(time.Second) // Let the startup work finish.
	resident, err := testenv.ResidentBytes(x.server.PID())
	x.add("at rest: resident MiB", float64(resident)/(1<<20))
	return err
}

// shortConnections opens a connection for each request, as PHP does by default.
func (x *shape) shortConnections() error {
	const connections = 10_000
	request := appendWords(nil, []string{"GET", "absent"})
	return x.cpu("a GET on each", connections, func() (err error) {
		for i := 0; i < connections && err == nil; i++ {
			err = withClients(1, x.dial, func(c []*testenv.Client) error { return ask(c[0], request, 1) })
		}
		return err
	})
}

// idleCrowd has one request under way at a time, and each comes from a connection that has been idle for seconds.
func (x *shape) idleCrowd() error {
	request := appendWords(nil, []string{"GET", "absent"})
	return withClients(10_000, x.dial, func(clients []*testenv.Client) error {
		askEach := func() error {
			for _, c := range clients {
				if err := ask(c, request, 1); err != nil {
					return err
				}
			}
			return nil
		}
		if err := askEach(); err != nil {
			return err
		}
		<-time.After(4 * time.Second) // Let the server release the buffers of idle clients.
		return x.cpu("a GET on each", len(clients), askEach)
	})
}

func (x *shape) fanOut() error {
	const subscribers, burst, bursts = 200, 20, 30
	var requests []byte
	for range burst {
		requests = appendWords(requests, []string{"PUBLISH", "news", strings.Repeat("x", 4000)})
	}
	return withClients(subscribers, x.dial, func(clients []*testenv.Client) error {
		for _, c := range clients {
			if _, err := c.Call("SUBSCRIBE", "news"); err != nil {
				return err
			}
		}
		return x.cpu("PUBLISH of 4 KB in bursts", burst*bursts, func() (err error) {
			for i := 0; i < bursts && err == nil; i++ {
				err = ask(x.client, requests, burst)
				for _, c := range clients {
					err = errors.Join(err, ask(c, nil, burst))
				}
			}
			return err
		})
	})
}

// migration moves keys as resharding by key does, ten at a time.
func (x *shape) migration() error {
	const keys, perCall = 30_000, 10
	if err := fill(x.server.Addr, keys, x.valueBytes); err != nil {
		return err
	}
	return withServer(x.options, x.side.path, func(target *testenv.Server) error {
		host, port, _ := net.SplitHostPort(target.Addr) // The address has been dialed, so it is valid.
		return x.cpu("each key", keys, func() error {
			for first := 0; first < keys; first += perCall {
				words := []string{"MIGRATE", host, port, "", "0", "5000", "KEYS"}
				for i := range perCall {
					words = append(words, fmt.Sprintf("key:%0*d", keyDigits, first+i))
				}
				if reply, err := x.call(words...); reply != "OK" {
					return errors.Join(err, fmt.Errorf("MIGRATE answers %s", reply))
				}
			}
			return nil
		})
	})
}
