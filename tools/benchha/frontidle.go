package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
)

const (
	// idleSessions is how many idle sessions are opened. It fits the default limits on clients, and a limit of 20,000 open
	// files.
	idleSessions = 9800

	// A failover's pause is measured on busySessions sessions, each of which writes once per busyPace, while
	// idleTLSSessions others stay idle.
	idleTLSSessions = 2000
	busySessions    = 5
	busyPace        = 2 * time.Millisecond
)

// pool is a set of client connections, each of which has completed one PING.
type pool []*testenv.Client

func (p *pool) grow(n int, dial func() (*testenv.Client, error)) error {
	for range n {
		c, err := dial()
		if err != nil {
			return err
		}
		*p = append(*p, c)
		if _, err := c.Ask(failoverMax, "PING"); err != nil {
			return err
		}
	}
	return nil
}

func (p *pool) ping() error {
	for _, c := range *p {
		if _, err := c.Ask(failoverMax, "PING"); err != nil {
			return fmt.Errorf("an idle session: %w", err)
		}
	}
	return nil
}

func (p *pool) close() {
	for _, c := range *p {
		c.Close()
	}
}

// idleMemory prints the front port's resident memory per idle session.
func idleMemory(ctx context.Context, r *rig) error {
	ways, err := r.open(ctx, kept)
	if err != nil {
		return err
	}
	front := ways[0]
	before, err := testenv.ResidentBytes(front.PID)
	if err != nil {
		return err
	}
	var idle pool
	defer idle.close()
	if err := idle.grow(idleSessions, func() (*testenv.Client, error) { return testenv.Dial(front.Addr) }); err != nil {
		return err
	}
	after, err := testenv.ResidentBytes(front.PID)
	if err != nil {
		return err
	}
	r.print("KiB for an idle session", float64(after-before)/idleSessions/1024)
	return nil
}

// failoverPause prints the longest wait of any busy session in a planned failover.
func failoverPause(ctx context.Context, r *rig) error {
	front, err := r.openSecured(ctx)
	if err != nil {
		return err
	}
	dial := func() (*testenv.Client, error) { return front.Dial(failoverMax) }
	var idle, busy pool
	defer idle.close()
	defer busy.close()
	if err := errors.Join(idle.grow(idleTLSSessions, dial), busy.grow(busySessions, dial)); err != nil {
		return err
	}
	var pausesMs []float64
	for range r.rounds {
		pause, err := busy.longestWait(func() error {
			return errors.Join(r.failOver(ctx, idle[0]), idle.ping()) // Once the idle sessions answer, all sessions have moved.
		})
		if err != nil {
			return err
		}
		pausesMs = append(pausesMs, pause.Seconds()*1000)
	}
	r.print("a planned failover's pause, median ms", median(pausesMs))
	r.print("a planned failover's pause, worst ms", slices.Max(pausesMs))
	return nil
}

// openSecured starts a primary, a replica, a sentinel and a front port, which all use TLS with an RSA key.
func (r *rig) openSecured(ctx context.Context) (front *process, err error) {
	ca, err := testenv.NewAuthority(r.dir)
	if err != nil {
		return nil, err
	}
	if _, err := ca.Issue("node", testenv.Identity{RSA: true}); err != nil {
		return nil, err
	}
	r.server, r.sentinel = r.newProcess(), r.newProcess()
	replica, front := r.newProcess(), r.newProcess()
	for _, p := range r.processes {
		p.Dialer = testenv.Direct.Secured(&tls.Config{RootCAs: ca.Pool, ServerName: "127.0.0.1"})
	}
	secured := func(p *process) []string {
		return []string{
			"--port", "0", "--tls-port", p.port, "--tls-cert-file", ca.CertFile("node"), "--tls-key-file", ca.KeyFile("node"),
			"--tls-ca-cert-file", ca.CAFile(), "--tls-auth-clients", "no", "--tls-replication", "yes",
		}
	}
	err = errors.Join(
		r.server.startServer(r.dir, r.ours, secured(r.server)...),
		await(ctx, watchMax, r.server.answers),
		replica.startServer(r.dir, r.ours, append(secured(replica), "--replicaof", "127.0.0.1", r.server.port)...),
		r.sentinel.startSentinel(r.dir, r.options,
			"sentinel monitor m 127.0.0.1 "+r.server.port+" 1\nsentinel bootstrap-expect 1\n"+
				"sentinel known-replica m 127.0.0.1 "+replica.port+"\n", secured(r.sentinel)...),
		r.startFront(front, "--keep-sessions", "--wait-milliseconds", fmt.Sprint(failoverMax.Milliseconds()),
			"--tls", "--cacert", ca.CAFile(), "--cert", ca.CertFile("node"), "--key", ca.KeyFile("node")),
	)
	if err != nil {
		return nil, err
	}
	return front, await(ctx, watchMax, front.answers)
}

// failOver orders a planned failover, and waits until the front port has moved the client witness to the new primary.
func (r *rig) failOver(ctx context.Context, witness *testenv.Client) error {
	old, err := witness.Ask(failoverMax, "CONFIG", "GET", "tls-port")
	if err != nil {
		return err
	}
	if err := await(ctx, watchMax, func() error {
		_, err := ha.Ask(&r.sentinel.Node, time.Second, "SENTINEL", "FAILOVER", "m", "COORDINATED")
		return err
	}); err != nil {
		return err
	}
	return await(ctx, watchMax, func() error {
		now, err := witness.Ask(failoverMax, "CONFIG", "GET", "tls-port")
		if err == nil && fmt.Sprint(now) == fmt.Sprint(old) {
			return errors.New("the session has not moved")
		}
		return err
	})
}

// longestWait makes all sessions write while event runs, and returns the longest time that a reply took.
func (p *pool) longestWait(event func() error) (time.Duration, error) {
	ctx, end := context.WithCancel(context.Background())
	waits, failures := make([]time.Duration, len(*p)), make([]error, len(*p))
	var writers sync.WaitGroup
	for i, c := range *p {
		writers.Go(func() { // The goroutine ends when event has returned.
			for failures[i] == nil && testenv.Pause(ctx, busyPace) == nil {
				began := time.Now()
				_, failures[i] = c.Ask(failoverMax, "INCR", "n")
				waits[i] = max(waits[i], time.Since(began))
			}
		})
	}
	err := event()
	end()
	writers.Wait()
	return slices.Max(waits), errors.Join(err, errors.Join(failures...))
}
