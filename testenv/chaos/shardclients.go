package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"valkey/internal/slot"
	"valkey/testenv"
	"valkey/testenv/history"
	"valkey/testenv/lab"
	"valkey/testenv/traffic"
)

// redirectionsMax is how many times a plain client follows MOVED for one request.
const redirectionsMax = 5

// clients returns a read-only client on each server's host. Each of the two client hosts also gets the libraries' own
// cluster clients and some of type [plainClient].
func (f *shardedFleet) clients() (all []*client, err error) {
	addrs := f.cluster.Servers().Addrs()
	for i, h := range f.allServers() {
		// The reader asks only the server on its own host, so no partition separates the two, and it sees any stale reply.
		reader := &plainClient{host: h, addrs: addrs[i : i+1], patience: patient}
		all = append(all, &client{host: h, session: reader, readsOnly: true})
	}
	for _, h := range (hosts{f.near, f.far}) {
		unchanged, err := f.unchangedClients(h, addrs)
		if err != nil {
			return nil, err
		}
		all = append(all, unchanged...)
		for _, patience := range []time.Duration{hasty, hasty, patient} {
			all = append(all, &client{host: h, session: &plainClient{host: h, addrs: addrs, patience: patience}})
		}
	}
	return all, nil
}

// plainClient follows MOVED among the servers that it knows, and retries nothing else. It remembers a slot's owner
// until a request to that server fails.
type plainClient struct {
	host     *lab.Host
	addrs    []string
	patience time.Duration

	conns  map[string]*testenv.Client
	owners map[int]string
	// guess, modulo len(addrs), is the index of the server to try for slots without a known owner.
	guess int
}

func (c *plainClient) Do(commands ...[]any) (reply any, err error) {
	if c.owners == nil {
		c.conns, c.owners = map[string]*testenv.Client{}, map[int]string{}
	}
	first := commands[0]
	number := slot.Of(fmt.Append(nil, first[keyIndex(fmt.Sprint(first[0]))]))
	for range redirectionsMax {
		addr, known := c.owners[number]
		if !known {
			addr = c.addrs[c.guess%len(c.addrs)]
		}
		if reply, err = c.send(addr, commands); err == nil {
			return reply, nil
		}
		owner := traffic.MovedTo(err)
		if !slices.Contains(c.addrs, owner) {
			delete(c.owners, number)
			c.guess++
			break
		}
		c.owners[number] = owner
	}
	return nil, err
}

func (c *plainClient) send(addr string, commands [][]any) (any, error) {
	if c.conns[addr] == nil {
		conn, err := c.host.Dialer().Connect(addr, dialMax)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", history.ErrNotSent, err)
		}
		c.conns[addr] = conn
	}
	reply, err := traffic.Transact(c.conns[addr], c.patience, commands...)
	// More replies may still arrive, so the connection cannot be reused.
	if err != nil && (len(commands) > 1 || !history.IsRefusal(err.Error())) {
		c.conns[addr].Close()
		delete(c.conns, addr)
	}
	return reply, err
}

func (c *plainClient) Close() {
	for _, conn := range c.conns {
		conn.Close()
	}
}

// unchangedClients are the libraries' cluster clients, which know only the servers' addresses.
func (f *shardedFleet) unchangedClients(h *lab.Host, addrs []string) ([]*client, error) {
	options := &redis.ClusterOptions{Addrs: addrs, Dialer: h.Dialer().Within(goRedisDialMax)}
	valkeyGo, err := newValkeyGo(h, addrs)
	if err != nil {
		return nil, err
	}
	all := []*client{{host: h, unchanged: goRedis{redis.NewClusterClient(options)}}, {host: h, unchanged: valkeyGo}}
	python, err := f.startRedisPy(h, redisPyProgram, strings.Join(addrs, ","), "pipelines")
	if python == nil {
		return all, nil
	}
	return append(all, &client{host: h, unchanged: python}), err
}
