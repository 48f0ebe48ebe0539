package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"valkey/internal/slot"
	"valkey/testenv/ha"
	"valkey/testenv/lab"
)

const (
	serverPort   = 6379
	busPort      = serverPort + 10000
	sentinelPort = 26379
	fleetSize    = 3
	shardCount   = 3
	locateMax    = time.Second
	// locateOwnerMax is the timeout for asking a cluster node whether it serves the slot. It exceeds locateMax because the
	// node may have a slow disk: a new connection is accepted in one event loop iteration and answered in the next, and
	// each iteration may wait for another thread's fsync before its own.
	locateOwnerMax = locateMax + 6*fsyncDelay

	tlsBusConfig = "tls-cluster yes\n"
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
	// setSilenceMax sets down-after or the node timeout, also for later starts. All processes must run.
	setSilenceMax(time.Duration) error
}

// newServer makes a server with the trial's feature.
func (t *trial) newServer(h *lab.Host) (*process, error) {
	program := serverProgram
	config := fmt.Sprintf("requirepass %[1]s\nprimaryauth %[1]s\nrepl-backlog-size %d\n%s",
		serverPassword, backlogBytes, t.feature.config)
	if t.feature.needs == needsModules {
		program = modulesProgram
		config += fmt.Sprintf("loadmodule %q\n", t.library())
	}
	p, err := t.access.newProcess(h, "server", filepath.Join(t.bin, program), serverPort)
	return p, errors.Join(err, p.configure(config))
}

func (t *trial) addMachine() (*machine, error) {
	host, err := t.bridge.AddHost(fmt.Sprint(t.hostPrefix+"machine-", len(t.machines)+1))
	if err != nil {
		return nil, err
	}
	server, err := t.newServer(host)
	if err != nil {
		return nil, err
	}
	m := &machine{Host: host, server: server, disk: diskOf(server), held: map[int64]bool{}}
	t.machines = append(t.machines, m)
	return m, server.configure(t.storageConfig())
}

func (t *trial) machineOf(server *ha.Node) *machine {
	return t.machines[slices.IndexFunc(t.machines, func(m *machine) bool { return m.server.node == server })]
}

// sentinelFleet is three machines, each with a server and a sentinel.
type sentinelFleet struct {
	t    *trial
	view ha.Fleet
}

func newSentinelFleet(t *trial) (topology, error) { return t.addSentinelFleet() }

func (t *trial) addSentinelFleet() (*sentinelFleet, error) {
	o := ha.Options{Strict: t.mode.isStrict(), Sharded: t.mode == strictCluster}
	if o.Sharded && t.feature.tls {
		o.Lines = tlsBusConfig
	}
	f := &sentinelFleet{t: t, view: ha.Fleet{Options: o}}
	for range fleetSize {
		m, err := t.addMachine()
		if err != nil {
			return nil, err
		}
		m.sentinel, err = t.access.newProcess(m.Host, "sentinel", filepath.Join(t.bin, sentinelProgram), sentinelPort)
		if err != nil {
			return nil, err
		}
		f.view.Servers = append(f.view.Servers, m.server.node)
		f.view.Sentinels = append(f.view.Sentinels, m.sentinel.node)
		err = errors.Join(m.server.configure(o.ServerConfig(m.server.node, f.view.Servers[0])),
			m.sentinel.configure(t.watchConfig(&f.view)+"requirepass "+sentinelPassword+"\n"))
		if err != nil {
			return nil, err
		}
	}
	t.copies = t.machines
	return f, nil
}

func (f *sentinelFleet) form() error {
	return errors.Join(f.view.AwaitReplicas(f.t.ctx), startAll(f.t.processes()))
}

func (f *sentinelFleet) setSilenceMax(d time.Duration) error { return f.view.SetDownAfter(f.t.ctx, d) }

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
	if len(named) == 1 && f.t.event.harm == operated { // An operator may run the fleet on one machine.
		return f.t.machineOf(named[0]), nil
	}
	for _, server := range named { // A breakage may leave only one sentinel that knows the primary.
		if m := f.t.machineOf(server); f.t.event.harm == foretold && m.isPrimary() {
			return m, nil
		}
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
	// layout is the cluster's shards and roles when it was last fully healthy.
	layout ha.Layout
}

func newShardedCluster(t *trial) (topology, error) {
	c := &shardedCluster{t: t}
	config := ha.NodeConfig + fmt.Sprintf("cluster-node-timeout %d\n", calmDownAfter.Milliseconds())
	if t.feature.tls {
		config += tlsBusConfig
	}
	for range 2 * shardCount {
		m, err := t.addMachine()
		if err == nil {
			err = m.server.configure(config)
		}
		if err != nil {
			return nil, err
		}
		c.view = append(c.view, m.server.node)
	}
	shard := slot.Of([]byte(tag)) * shardCount / slot.Count
	t.copies = []*machine{t.machines[shard], t.machines[shard+shardCount]}
	return c, nil
}

func (c *shardedCluster) form() error { return c.view.Form(c.t.ctx) }

func (c *shardedCluster) setSilenceMax(d time.Duration) error {
	return c.t.setEverywhere("cluster-node-timeout", d.Milliseconds())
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

func (c *shardedCluster) locate() (*machine, error) { return c.t.locateOwner() }

// locateOwner returns the first machine whose server serves the slot.
func (t *trial) locateOwner() (*machine, error) {
	for _, m := range t.machines {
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
