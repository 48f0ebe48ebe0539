package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"valkey/internal/slot"
	"valkey/testenv/chaos/lab"
	"valkey/testenv/ha"
)

const (
	serverPort   = 6379
	sentinelPort = 26379
	fleetSize    = 3
	shardCount   = 3
	// downAfter is the silence after which a server is down, in trials that wait for that.
	downAfter = 3 * time.Second
	locateMax = time.Second
	// locateOwnerMax is for a cluster's node, which may have a slow disk. A new connection is accepted in one round and
	// answered in the next, and each round may wait for another thread's fsync before its own.
	locateOwnerMax = locateMax + 6*fsyncDelayMicros*time.Microsecond
)

// topology is what differs between a fleet under sentinels and a cluster.
type topology interface {
	// form joins the servers, which have just started.
	form() error
	// whole returns the machines that hold the data, the primary first, or why the fleet has not recovered.
	whole() ([]*machine, error)
	// locate finds the primary as a careful client would. Any goroutine may call it.
	locate() (*machine, error)
	requestFailover() error
}

// silenceMax is long in trials without a fault, because a failover that a busy machine causes can lose writes outside
// strict mode.
func (c crossing) silenceMax() time.Duration {
	if c.event.harm == harmless && !c.state.fault {
		return 5 * downAfter
	}
	return downAfter
}

// newServer makes a server with the trial's feature.
func (t *trial) newServer(h *lab.Host) (*process, error) {
	program := serverProgram
	config := fmt.Sprintf("requirepass %[1]s\nprimaryauth %[1]s\nrepl-diskless-sync-delay 0\nrepl-backlog-size %d\n%s",
		serverPassword, backlogBytes, t.feature.config)
	if t.feature.needs == needsModules {
		program = modulesProgram
		config += fmt.Sprintf("loadmodule %q\n", t.library())
	}
	p, err := t.access.newProcess(h, "server", filepath.Join(t.bin, program), serverPort)
	return p, errors.Join(err, p.configure(config))
}

func (t *trial) addMachine(config string) (*machine, error) {
	host, err := t.bridge.AddHost(fmt.Sprint("machine-", len(t.machines)+1))
	if err != nil {
		return nil, err
	}
	server, err := t.newServer(host)
	if err != nil {
		return nil, err
	}
	m := &machine{Host: host, server: server}
	t.machines = append(t.machines, m)
	return m, server.configure(persistenceConfig[t.persistence] + config)
}

func (t *trial) machineOf(server *ha.Node) *machine {
	return t.machines[slices.IndexFunc(t.machines, func(m *machine) bool { return m.server.node == server })]
}

// sentinelFleet is three machines, each with a server and a sentinel.
type sentinelFleet struct {
	t    *trial
	view ha.Fleet
}

func newSentinelFleet(t *trial) (topology, error) {
	f := &sentinelFleet{t: t, view: ha.Fleet{Options: ha.Options{Strict: t.mode == strict}}}
	for i := range fleetSize {
		config := ""
		if t.mode == strict {
			config = "min-sync-replicas 1\n"
		}
		if i > 0 {
			config += fmt.Sprintf("replicaof %v %d\n", t.machines[0].IP, serverPort)
		}
		m, err := t.addMachine(config)
		if err != nil {
			return nil, err
		}
		m.sentinel, err = t.access.newProcess(m.Host, "sentinel", filepath.Join(t.bin, sentinelProgram), sentinelPort)
		if err != nil {
			return nil, err
		}
		err = m.sentinel.configure(fmt.Sprintf("sentinel monitor %[1]s %[2]v %[3]d 2\nsentinel auth-pass %[1]s %[4]s\n"+
			"sentinel down-after-milliseconds %[1]s %[5]d\nsentinel failover-timeout %[1]s 10000\nrequirepass %[6]s\n",
			ha.Name, t.machines[0].IP, serverPort, serverPassword, t.silenceMax().Milliseconds(), sentinelPassword))
		if err != nil {
			return nil, err
		}
		f.view.Servers = append(f.view.Servers, m.server.node)
		f.view.Sentinels = append(f.view.Sentinels, m.sentinel.node)
	}
	t.copies = t.machines
	return f, nil
}

// form starts the sentinels last, so that their first look at the primary shows them its replicas.
func (f *sentinelFleet) form() error {
	err := f.t.await(patience, func() error {
		if info, err := f.t.first.server.info(); info["connected_slaves"] != fmt.Sprint(fleetSize-1) {
			return errors.Join(err, errors.New("a replica has not connected"))
		}
		return nil
	})
	return errors.Join(err, startAll(f.t.processes()))
}

func (f *sentinelFleet) whole() ([]*machine, error) {
	primary, err := f.view.Healthy()
	if err != nil {
		return nil, err
	}
	i := slices.Index(f.view.Servers, primary)
	return slices.Concat(f.t.machines[i:], f.t.machines[:i]), nil
}

func (f *sentinelFleet) locate() (*machine, error) {
	var named []*ha.Node
	for _, sentinel := range f.view.Sentinels {
		primary, err := f.view.Primary(sentinel, locateMax)
		if err != nil {
			continue
		}
		if slices.Contains(named, primary) {
			return f.t.machineOf(primary), nil
		}
		named = append(named, primary)
	}
	return nil, errors.New("no two sentinels name the same primary")
}

func (f *sentinelFleet) requestFailover() error {
	_, err := f.t.first.sentinel.ask("SENTINEL", "FAILOVER", ha.Name, "COORDINATED")
	return err
}

// shardedCluster is three primaries with a replica each. All keys are in one slot.
type shardedCluster struct {
	t    *trial
	view ha.Cluster
	// layout is from when the cluster was last whole.
	layout ha.Layout
}

func newShardedCluster(t *trial) (topology, error) {
	c := &shardedCluster{t: t}
	config := fmt.Sprintf("cluster-enabled yes\ncluster-node-timeout %d\n", t.silenceMax().Milliseconds())
	if t.feature.tls {
		config += "tls-cluster yes\n"
	}
	for range 2 * shardCount {
		m, err := t.addMachine(config)
		if err != nil {
			return nil, err
		}
		c.view = append(c.view, m.server.node)
	}
	shard := slot.Of([]byte(tag)) * shardCount / slot.Count
	t.copies = []*machine{t.machines[shard], t.machines[shard+shardCount]}
	return c, nil
}

func (c *shardedCluster) form() error {
	ctx, cancel := context.WithTimeout(c.t.ctx, patience)
	defer cancel()
	return c.view.Form(ctx)
}

func (c *shardedCluster) whole() ([]*machine, error) {
	layout, err := c.view.Whole()
	if err != nil {
		return nil, err
	}
	c.layout = layout
	owner, _ := layout.Of(tag)
	return c.members(owner), nil
}

func (c *shardedCluster) members(s ha.Shard) []*machine {
	members := []*machine{c.t.machineOf(s.Primary)}
	for _, replica := range s.Replicas {
		members = append(members, c.t.machineOf(replica))
	}
	return members
}

func (c *shardedCluster) locate() (*machine, error) {
	for _, m := range c.t.machines {
		if _, err := m.server.pipeline(locateOwnerMax, command{"EXISTS", journalKey}); err == nil {
			return m, nil
		}
	}
	return nil, errors.New("no node serves the slot")
}

func (c *shardedCluster) requestFailover() error {
	_, err := c.t.copies[1].server.ask("CLUSTER", "FAILOVER")
	return err
}
