package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"valkey/testenv/ha"
	"valkey/testenv/lab"
)

const (
	serverPort   = 6379
	sentinelPort = 26379
	groupSize    = 3 // groupSize is the number of servers in a shard, and also of sentinels.

	serverProgram   = "valkey-server"
	sentinelProgram = "valkey-sentinel"
	configFile      = "node.conf"
	dataFolder      = "data"
)

// sentinelFleet is a primary, two replicas, three sentinels and two hosts for clients, each in its own container.
type sentinelFleet struct {
	*trial
	// shard is the one that faults strike. Only a strict cluster has several shards.
	*shard
	shards    []*shard
	sentinels []*lab.Host
	// near is the client host that partitions leave on the primary's side, and far is the client host on the other side.
	near, far *lab.Host
	// release is the folder of the programs that a rolling upgrade installs. If it is empty, the image's programs are
	// used.
	release string
}

// shard is the servers that the sentinels know by one name.
type shard struct {
	servers []*lab.Host
	// view queries each node from that node's host, so that partitions do not affect it.
	view ha.Fleet
	// primary is the server that was the primary when the fleet was last healthy.
	primary *lab.Host
}

func (f *sentinelFleet) create() error { return f.createShards(1) }

func (f *sentinelFleet) createShards(count int) (err error) {
	if err := f.chooseImage(); err != nil {
		return err
	}
	first, err1 := programFolder(cmp.Or(f.from, f.valkey))
	f.release, err = programFolder(f.valkey)
	if err := cmp.Or(err1, err); err != nil {
		return err
	}
	var errs []error
	add := func(name, program string, args ...string) *lab.Host {
		h, err := f.lab.AddHost(name, lab.Program{Folder: first, Name: program, Args: args})
		errs = append(errs, err)
		return h
	}
	config := filepath.Join(lab.Home, configFile)
	var sentinels []*ha.Node
	for i := range groupSize {
		h := add(fmt.Sprintf("sentinel-%d", i+1), sentinelProgram, config)
		f.sentinels, sentinels = append(f.sentinels, h), append(sentinels, node(h, sentinelPort))
	}
	options := ha.Options{Strict: f.isStrict(), Sharded: f.mode == strictCluster, Pair: f.mode == pair}
	servers := groupSize
	if options.Pair {
		servers = pairSize
	}
	for i := range count {
		s := &shard{view: ha.Fleet{Shard: ha.ShardName(i), Options: options, Sentinels: sentinels}}
		for j := range servers {
			h := add(fmt.Sprintf("server-%d", i*groupSize+j+1), serverProgram, config)
			s.servers, s.view.Servers = append(s.servers, h), append(s.view.Servers, node(h, serverPort))
			errs = append(errs, f.configureServer(h, options.ServerConfig(s.view.Servers[j], s.view.Servers[0])))
		}
		f.shards = append(f.shards, s)
	}
	f.shard = f.shards[0]
	errs = append(errs, lab.Each(f.sentinels, f.configureSentinel))
	f.near, f.far = add("clients-near", serverProgram, idleServer...), add("clients-far", serverProgram, idleServer...)
	if f.hasFronts() {
		f.near.Program, f.far.Program = f.frontProgram(), f.frontProgram()
	}
	return errors.Join(errs...)
}

// idleServer is what a host for clients runs if it has no front port. A container needs a process, and every image has
// a server.
var idleServer = []string{"--port", "0", "--unixsocket", "/idle.sock", "--save", "", "--hz", "1"}

// programFolder makes a folder absolute, and checks that it has both programs.
func programFolder(folder string) (string, error) {
	if folder == "" {
		return "", nil
	}
	for _, name := range []string{serverProgram, sentinelProgram} {
		if _, err := os.Stat(filepath.Join(folder, name)); err != nil {
			return "", err
		}
	}
	return filepath.Abs(folder)
}

func node(h *lab.Host, port int) *ha.Node {
	return &ha.Node{Name: h.Name, Addr: h.Addr(port), Dialer: h.Dialer()}
}

// eraseData leaves an empty data folder. The folder itself stays, since a disk may be mounted there.
func eraseData(h *lab.Host) error {
	data := h.Path(dataFolder)
	if err := os.MkdirAll(data, 0o755); err != nil {
		return err
	}
	entries, err := os.ReadDir(data)
	for _, entry := range entries {
		err = errors.Join(err, os.RemoveAll(filepath.Join(data, entry.Name())))
	}
	return err
}

// allServers returns the servers of all shards.
func (f *sentinelFleet) allServers() (all hosts) {
	for _, s := range f.shards {
		all = append(all, s.servers...)
	}
	return all
}

func (f *sentinelFleet) nodes() hosts { return append(f.allServers(), f.sentinels...) }

func (f *sentinelFleet) all() hosts { return append(f.nodes(), f.near, f.far) }

func (f *sentinelFleet) repair() error { return lab.Each(f.all(), (*lab.Host).Start) }

func (f *sentinelFleet) crashed() error { return lab.Each(f.all(), (*lab.Host).Crashed) }

func (f *sentinelFleet) whole() error {
	for _, s := range f.shards {
		primary, err := s.view.Healthy()
		if err != nil {
			return fmt.Errorf("%s: %w", s.view.Name(), err)
		}
		s.primary = s.servers[slices.Index(s.view.Servers, primary)]
	}
	return nil
}

// leader returns the sentinel that leads the group. Stock sentinels have no leader between failovers, so a random
// sentinel is returned for them.
func (f *sentinelFleet) leader() *lab.Host {
	// Always draw, so that later random choices do not depend on whether a leader is known.
	substitute := f.pick(f.sentinels)
	if n, known := f.view.Leader(); known {
		return f.sentinels[slices.Index(f.view.Sentinels, n)]
	}
	return substitute
}

// awaitFailover waits until a sentinel names another primary, and the clients on the far side of partitions (f.far) can
// write.
func (f *sentinelFleet) awaitFailover(ctx context.Context) error {
	if err := f.awaitSuccessor(ctx); err != nil {
		return err
	}
	return f.awaitWrites(ctx, f.far)
}

func (f *sentinelFleet) awaitSuccessor(ctx context.Context) error {
	return f.await(ctx, "a sentinel names a new primary", func() error {
		for _, s := range f.view.Sentinels {
			if n, err := f.view.Primary(s, pollEvery); err == nil && n.Name != f.primary.Name {
				return nil
			}
		}
		return errors.New("none does")
	})
}
