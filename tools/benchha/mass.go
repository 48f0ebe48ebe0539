package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
)

const (
	massRuns = 10
	massLook = 25 * time.Millisecond // Polling interval for servers that are not promoted yet.
)

// pair is a primary and its replica.
type pair struct {
	name             string
	primary, replica *process
}

// crowd is many primary and replica pairs, all monitored by the same three sentinels.
type crowd struct {
	side
	options
	dir       string
	pairs     []*pair
	sentinels []*process
}

// mass kills half of the primaries that our sentinels monitor, all at once. All are real servers, and the result is
// judged by their state. Hundreds of servers must leave the sentinels enough CPU, so if the flag -theirs is given, the
// servers run that program, which costs less when idle.
func mass(ctx context.Context, o options) (err error) {
	c := &crowd{side: side{name: "ours", figures: map[string][]float64{}}, options: o}
	if c.dir, err = os.MkdirTemp("", "valkey-ha-"); err != nil {
		return err
	}
	defer func() {
		kill(c.sentinels...)
		for _, p := range c.pairs {
			kill(p.primary, p.replica)
		}
		if err != nil {
			err = fmt.Errorf("%w (logs in %s)", err, c.dir)
		} else {
			err = os.RemoveAll(c.dir)
		}
	}()
	err = c.start(ctx)
	for n := 0; n < min(o.rounds, massRuns) && err == nil; n++ {
		err = c.run(ctx, rand.New(rand.NewPCG(uint64(n), 0)))
	}
	if err == nil {
		report("mass", []*side{&c.side})
	}
	return err
}

func (c *crowd) start(ctx context.Context) error {
	var lines strings.Builder
	for i := range c.primaries {
		p := &pair{"m" + strconv.Itoa(i), newProcess(c.port + 2*i), newProcess(c.port + 2*i + 1)}
		c.pairs = append(c.pairs, p)
		if err := errors.Join(c.startServer(ctx, p.primary), c.startReplica(ctx, p)); err != nil {
			return err
		}
		lines.WriteString(ha.Options{DownAfter: c.downAfter}.Monitor(p.name, &p.primary.Node))
	}
	if err := c.awaitLinks(ctx); err != nil {
		return err
	}
	for i := range 3 {
		c.sentinels = append(c.sentinels, newProcess(c.port+2*c.primaries+i))
		if err := c.sentinels[i].startSentinel(c.dir, c.options, lines.String()); err != nil {
			return err
		}
	}
	return nil
}

// startServer starts a server that does as little as possible while idle, and waits until it answers. Starting all at
// once would starve the sentinels.
func (c *crowd) startServer(ctx context.Context, p *process, args ...string) error {
	p.env = []string{"GOMAXPROCS=1"}
	if err := p.startServer(c.dir, cmp.Or(c.theirs, c.ours), append(args, "--hz", "1")...); err != nil {
		return err
	}
	return await(ctx, watchEvery, p.answers)
}

func (c *crowd) startReplica(ctx context.Context, p *pair) error {
	return c.startServer(ctx, p.replica, "--replicaof", "127.0.0.1", p.primary.port)
}

func (c *crowd) awaitLinks(ctx context.Context) error {
	for _, p := range c.pairs {
		if err := await(ctx, massLook, func() error {
			info, err := ha.Info(&p.replica.Node, "replication")
			if err == nil && info["master_link_status"] != "up" {
				err = fmt.Errorf("%s has no link", p.replica.Addr)
			}
			return err
		}); err != nil {
			return err
		}
	}
	return nil
}

// whole returns an error if any sentinel could not fail some primary over, or has a failover in progress.
func (c *crowd) whole() error {
	for _, s := range c.sentinels {
		v, err := ha.Ask(&s.Node, 5*time.Second, "SENTINEL", "MASTERS")
		if err != nil {
			return err
		}
		for _, record := range v.([]any) {
			text := fmt.Sprint(record)
			if !strings.Contains(text, " flags master ") || strings.Contains(text, "failover-obstacle") {
				return fmt.Errorf("%s: %s", s.Addr, text)
			}
		}
	}
	return nil
}

// run measures one mass crash. Afterwards every pair is complete again, with the roles swapped where the primary was
// killed.
func (c *crowd) run(ctx context.Context, random *rand.Rand) error {
	if err := errors.Join(await(ctx, watchMax, c.whole), testenv.Pause(ctx, settle)); err != nil {
		return err
	}
	random.Shuffle(len(c.pairs), func(i, j int) { c.pairs[i], c.pairs[j] = c.pairs[j], c.pairs[i] })
	hit, spared := c.pairs[:len(c.pairs)/2], c.pairs[len(c.pairs)/2:]
	before, err := histories(spared)
	if err != nil {
		return err
	}
	if err := c.crash(ctx, hit); err != nil {
		return err
	}
	for _, p := range hit {
		p.primary, p.replica = p.replica, p.primary
		if err := c.startReplica(ctx, p); err != nil {
			return err
		}
	}
	if err := c.awaitLinks(ctx); err != nil {
		return err
	}
	after, err := histories(spared)
	moved := 0
	for i := range after {
		if after[i] != before[i] {
			moved++
		}
	}
	c.add("4 living primaries failed over", float64(moved))
	return err
}

// histories returns the roles and replication ids of each pair. A promotion changes an id, even if it is undone.
func histories(pairs []*pair) (all []string, err error) {
	for _, p := range pairs {
		var states []string
		for _, s := range []*process{p.primary, p.replica} {
			info, err := ha.Info(&s.Node, "replication")
			if err != nil {
				return nil, err
			}
			states = append(states, info["role"], info["master_replid"])
		}
		all = append(all, strings.Join(states, " "))
	}
	return all, nil
}

// crash kills the primaries of the pairs in hit, and measures the time until each replica has accepted a write and each
// sentinel names it.
func (c *crowd) crash(ctx context.Context, hit []*pair) error {
	var victims []*process
	var replicas []*testenv.Client
	for _, p := range hit {
		conn, err := testenv.Dial(p.replica.Addr)
		if err != nil {
			return err
		}
		victims, replicas = append(victims, p.primary), append(replicas, conn)
	}
	cpu, detected := c.sentinelsCPU(), time.Now().Add(c.downAfter)
	kill(victims...)
	if err := testenv.Pause(ctx, time.Until(detected)); err != nil {
		return err
	}
	if err := await(ctx, massLook, func() error {
		replicas = slices.DeleteFunc(replicas, takesWrite)
		return lacking(len(replicas), "replicas take no write")
	}); err != nil {
		return err
	}
	c.add("1 last write, ms above detection", ms(time.Since(detected)))
	for _, s := range c.sentinels {
		left := slices.Clone(hit)
		if err := await(ctx, massLook, func() error {
			left = slices.DeleteFunc(left, func(p *pair) bool {
				v, _ := ha.Ask(&s.Node, watchMax, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", p.name)
				return fmt.Sprint(v) == "[127.0.0.1 "+p.replica.port+"]"
			})
			return lacking(len(left), "addresses are old")
		}); err != nil {
			return err
		}
	}
	c.add("2 last sentinel, ms above detection", ms(time.Since(detected)))
	c.add("3 CPU of the three sentinels, ms", ms(c.sentinelsCPU()-cpu))
	return nil
}

// takesWrite reports whether the server accepts a SET, and closes c if so. After an error it retries on a new
// connection, since a promotion disconnects the server's clients.
func takesWrite(c *testenv.Client) bool {
	v, err := c.Call("SET", "k", "v")
	if err != nil {
		c.Close()
		v, err = ha.Ask(&ha.Node{Addr: c.Conn().RemoteAddr().String()}, watchMax, "SET", "k", "v")
	}
	taken := err == nil && fmt.Sprint(v) == "OK"
	if taken {
		c.Close()
	}
	return taken
}

func lacking(n int, what string) error {
	if n > 0 {
		return fmt.Errorf("%d %s", n, what)
	}
	return nil
}

func (c *crowd) sentinelsCPU() (sum time.Duration) {
	for _, s := range c.sentinels {
		used, _ := testenv.CPUTime(s.PID) // If the sentinel has died, the next query to it reports that.
		sum += used
	}
	return sum
}
