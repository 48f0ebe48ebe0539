package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"valkey/testenv/ha"
	"valkey/testenv/lab"
)

const (
	serverPort   = 6379
	sentinelPort = 26379
	frontPort    = 6400
	password     = "secret"
	loopback     = "127.0.0.1"

	// The sizes follow the guide: a third more memory than maxmemory, and a disk for five times the data and an hour of
	// writes.
	maxmemoryBytes = 384 << 20
	memoryBytes    = maxmemoryBytes * 4 / 3
	diskBytes      = 5*largeKeysMax*largeBytes + int64(time.Hour/slowPace)*largeBytes
)

// site is what a user of the guide has: three machines in a fleet, and others that use it.
type site struct {
	cell    cell
	subject subject
	bridge  *lab.Bridge
	hosts   []*lab.Host
	fleet   []*machine
	// application has all clients but the producers of jobs, messages and expiries, which go on while it is struck.
	application, producers *machine
	// desk is where the checks run. deskWrapper gives a program there the name servers.
	desk        *lab.Host
	deskWrapper []string
	// names is empty unless the fleet goes by name.
	names lab.NameServers
	// view is the fleet, or the first shard of a cluster. cluster has all shards.
	view    ha.Fleet
	cluster ha.StrictCluster
	// tags and otherTags each have a hash tag of each shard.
	tags, otherTags []string
	// primaryAt is the index in fleet of the machine that had the primary before the latest strike.
	primaryAt atomic.Int32
	// struck has the machines of all strikes so far.
	struck []*machine
	// images is the folder of the disks' images.
	images   string
	cleanups []func() error
}

func (s *site) machines() []*machine {
	return append([]*machine{s.application, s.producers}, s.fleet...)
}

// dataMachines returns those that have a server.
func (s *site) dataMachines() []*machine {
	if s.isPair() {
		return s.fleet[:2]
	}
	return s.fleet
}

// build makes the machines and their files in the folder dir. The caller must close the site even after an error.
func (s *site) build(dir string) (err error) {
	if s.bridge, err = lab.OpenBridge(dir); err != nil {
		return err
	}
	s.cleanups = append(s.cleanups, s.bridge.Close)
	hosts, err := s.addHosts("desk", "application", "producers", "machine-1", "machine-2", "machine-3")
	if err != nil {
		return err
	}
	s.desk = hosts[0]
	s.application, s.producers = &machine{Host: hosts[1]}, &machine{Host: hosts[2]}
	s.view.Options.Strict = !s.subject.isStock()
	s.view.Options.Pair = s.cell.place.isInPair() && s.subject.name == ours
	for _, h := range hosts[3:] {
		s.fleet = append(s.fleet, &machine{Host: h})
	}
	for _, m := range s.dataMachines() {
		s.view.Servers = append(s.view.Servers, s.node(m.Host, serverPort))
	}
	for _, h := range hosts[3:] {
		s.view.Sentinels = append(s.view.Sentinels, s.node(h, sentinelPort))
	}
	s.cluster = s.describeShards()
	if err := s.mountImages(filepath.Join(dir, "images")); err != nil {
		return err
	}
	for _, m := range s.fleet {
		if err := s.install(m); err != nil {
			return err
		}
	}
	if s.subject.hasFrontPorts() {
		s.installFrontPorts()
	}
	if s.cell.fault.byName {
		return s.startNameServers()
	}
	return nil
}

func (s *site) addHosts(names ...string) (hosts []*lab.Host, err error) {
	for _, name := range names {
		h, err := s.bridge.AddHost(name)
		if err != nil {
			return nil, err
		}
		hosts = append(hosts, h)
	}
	s.hosts = append(s.hosts, hosts...)
	return hosts, nil
}

// mountImages keeps the disks in memory, so that no other user of this machine's disk can slow them.
func (s *site) mountImages(dir string) error {
	if err := errors.Join(os.Mkdir(dir, 0o755), unix.Mount("faults", dir, "tmpfs", 0, "")); err != nil {
		return err
	}
	s.images = dir
	s.cleanups = append(s.cleanups, func() error { return unix.Unmount(dir, unix.MNT_DETACH) })
	return nil
}

// addressOf returns what the fleet calls a host.
func (s *site) addressOf(h *lab.Host) string {
	if s.cell.fault.byName {
		return h.DomainName()
	}
	return h.IP.String()
}

// node returns a process as the desk sees it, which needs no name server.
func (s *site) node(h *lab.Host, port int) *ha.Node {
	return &ha.Node{
		Name: fmt.Sprint(h.Name, ":", port), Addr: fmt.Sprint(s.addressOf(h), ":", port),
		User: "default", Password: password, Dialer: s.desk.Dialer().Pinned(h.Addr(port)),
	}
}

// install puts a sentinel and any servers on one disk. Their logs lie elsewhere, so that they survive its faults.
func (s *site) install(m *machine) (err error) {
	m.disk = &lab.Disk{Dir: m.Path("disk"), Image: filepath.Join(s.images, m.Name)}
	if err := m.disk.Format(diskBytes); err != nil {
		return err
	}
	s.cleanups = append(s.cleanups, m.disk.Unmount)
	if !s.isStockCluster() {
		m.sentinel, err = s.installService(m, "sentinel", "sentinel", s.sentinelConfig(m))
	}
	if err != nil || !slices.Contains(s.dataMachines(), m) {
		return err
	}
	if m.server, err = s.installServer(m, "server", 0); err != nil {
		return err
	}
	for shard := 1; shard < len(s.cluster.Shards); shard++ {
		server, err := s.installServer(m, ha.ShardName(shard)+"-server", shard)
		if err != nil {
			return err
		}
		m.further = append(m.further, server)
	}
	return nil
}

func (s *site) installServer(m *machine, name string, shard int) (*lab.Service, error) {
	server, err := s.installService(m, name, "server", s.serverConfig(m, shard))
	if err != nil {
		return nil, err
	}
	release, err := server.Confine(memoryBytes)
	if err == nil {
		s.cleanups = append(s.cleanups, release)
	}
	return server, err
}

func (s *site) installService(m *machine, name, kind, config string) (*lab.Service, error) {
	dir := filepath.Join(m.disk.Dir, name)
	config += fmt.Sprintf("dir %q\nrequirepass %s\n", dir, password)
	service := m.NewService(name, s.subject.program(kind), dir+".conf")
	return service, errors.Join(os.Mkdir(dir, 0o755), os.WriteFile(dir+".conf", []byte(config), 0o600))
}

func (s *site) serverConfig(m *machine, shard int) string {
	text := s.subject.server + s.cell.serverLines() +
		fmt.Sprintf("maxmemory %d\nprimaryauth %s\nreplica-announce-ip %s\n", maxmemoryBytes, password, s.addressOf(m.Host))
	if s.isPair() {
		text += pairLines
	}
	if s.cell.place.hasShards() {
		text += s.clusterLines(m, shard)
	}
	if s.cluster.Shards[shard].Servers[0].Name == s.node(m.Host, serverPort+shard).Name {
		// This spares each new fleet the wait for a further replica. One of two replicas still waits as long as ever.
		return text + fmt.Sprintln("repl-diskless-sync-max-replicas", len(s.view.Servers)-1)
	}
	if shard > 0 || s.isStockCluster() { // These get their primary when the cluster is formed.
		return text
	}
	return text + "replicaof " + s.view.Servers[0].HostAndPort() + "\n"
}

func (s *site) sentinelConfig(m *machine) string {
	text := fmt.Sprintf("sentinel monitor %s %s 2\n", ha.Name, s.view.Servers[0].HostAndPort()) + s.subject.sentinel +
		fmt.Sprintf("sentinel auth-pass %s %s\nsentinel announce-ip %s\n", ha.Name, password, s.addressOf(m.Host))
	if s.cell.fault.byName {
		text += "sentinel resolve-hostnames yes\nsentinel announce-hostnames yes\n"
	}
	return text
}

func (s *site) installFrontPorts() {
	s.installFrontPort(s.application, loopback)
	s.installFrontPort(s.producers, loopback)
	if s.cell.usesFleetFronts() {
		for _, m := range s.fleet {
			s.installFrontPort(m, m.IP.String())
		}
	}
}

// installFrontPort gives each a folder, or it would start from what the front ports of other sites have learned.
func (s *site) installFrontPort(m *machine, bind string) {
	m.front = m.NewService("front", s.subject.program("sentinel"), "front", "--name", ha.Name, "--bind", bind,
		"--port", fmt.Sprint(frontPort), "--sentinels", strings.Join(s.view.SentinelAddrs(), ","))
	m.front.Command = append(m.front.Command, s.subject.frontOptions...)
	if s.cell.place.hasShards() {
		m.front.Command = append(m.front.Command, "--cluster")
	}
	m.front.Env = append(os.Environ(), "VALKEY_FRONT_SENTINEL_AUTH="+password, "STATE_DIRECTORY="+m.Dir)
}

func (s *site) startNameServers() (err error) {
	s.names, err = s.addHosts("names-1", "names-2")
	for _, h := range s.names {
		server := h.NewNameServer(s.hosts)
		err = errors.Join(err, server.Start())
		s.cleanups = append(s.cleanups, func() error {
			server.Kill()
			return nil
		})
	}
	for _, m := range s.machines() {
		for _, service := range m.services() {
			err = errors.Join(err, s.names.Serve(service))
		}
	}
	task := s.desk.NewService("task", s.subject.program("cli"))
	err = errors.Join(err, s.names.Serve(task))
	s.deskWrapper = task.Wrapper
	return err
}

// close ends all processes, and leaves only their logs.
func (s *site) close() (err error) {
	for _, m := range s.machines() {
		if m != nil {
			m.kill()
		}
	}
	for _, cleanup := range slices.Backward(s.cleanups) {
		err = errors.Join(err, cleanup())
	}
	return err
}
