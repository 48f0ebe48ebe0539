package runbooks

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

// The pages' fleet is in oldSubnet, and moves to newSubnet.
const oldSubnet, newSubnet = "10.0.0.", "10.0.1."

var (
	includeLines = regexp.MustCompile(`(?m)^include .*\n`)
	loginLines   = regexp.MustCompile(`(?m)^(requirepass|primaryauth|primaryuser|user|sentinel auth-\w+) .*\n`)
	replicaUser  = regexp.MustCompile(`(?m)^user replica .*`)
)

// newSite returns a healthy site with the application's data.
func newSite(t *testing.T, g guide, r recipe, kind topology) *site {
	t.Helper()
	s := &site{page: g.excerpt(t, r.covers.links()...), setup: g.excerpt(t, setupSections...), topology: kind}
	s.network = newNetwork(t, s.setup.span("--tls "))
	s.app = &application{site: s, model: model{}}
	shell, _, _ := strings.Cut(s.setup.block("export VALKEYCLI_AUTH"), "fleet status")
	if r.withoutPasswords {
		shell += "unset VALKEYCLI_AUTH VALKEYCLI_SENTINEL_AUTH"
	} else {
		s.password, s.sentinelPassword = "CLIENTPASS", "GROUPPASS"
		shell += s.setup.span("VALKEYCLI_AUTH_PASS")
	}
	s.desk.run(shell)
	s.installFleet(oldSubnet)
	s.app.deploy()
	if s.sharded() {
		s.installSecondShard(oldSubnet)
	}
	// The pages take the first machine for the primary, which a stall of under a second may have changed.
	if first := s.servers()[0]; s.primary(firstShard) != first {
		s.awaitHealth()
		promote(s, first)
	}
	s.awaitCopies()
	return s
}

// installFleet starts three machines, which in a cluster become the first shard.
func (s *site) installFleet(subnet string) {
	for i := 1; i <= 3; i++ {
		s.installSentinel(s.installServer(fmt.Sprint(subnet, i), firstShard, subnet+"1"), subnet+"1")
	}
	primary := s.servers()[0]
	s.start(primary)
	s.start(s.servers()...)
	s.awaitReply(primary, "connected_slaves:2", "INFO", "replication") // A sentinel asks for replicas only every 10 s.
	s.start(s.sentinels()...)
	s.awaitHealth()
	if s.sharded() {
		s.desk.run("fleet shard adopt " + firstShard)
	}
}

func (s *site) installSecondShard(subnet string) {
	s.startEmpty(secondShard, subnet+"11", subnet+"12", subnet+"13")
	s.desk.run("fleet shard add " + secondShard + " " + strings.Join(addrs(s.servers(secondShard)), " "))
	s.desk.run("fleet rebalance")
	s.awaitHealth()
}

// startEmpty starts the servers that are to become a shard.
func (s *site) startEmpty(shard string, ips ...string) {
	for _, ip := range ips {
		s.installServer(ip, shard, ip)
	}
	s.start(s.servers(shard)...)
}

// installServer adds a member whose server follows the one at primaryIP, unless that is its own address.
func (s *site) installServer(ip, shard, primaryIP string) *machine {
	m := s.addMachine(ip)
	m.shard = shard
	s.members = append(s.members, m)
	file := s.setup.block("# replicaof") + s.setup.block("primaryuser") + s.setup.block("tls-port")
	if ip != primaryIP {
		file = fill(file, "# replicaof 10.0.0.1", "replicaof "+primaryIP)
	}
	switch s.topology {
	case asyncFleet:
		file += loginLines.ReplaceAllString(s.setup.block("min-replicas-to-write"), "")
	case strictFleet: // The page's file is complete.
	case strictCluster:
		file = replicaUser.ReplaceAllString(file, "$0 "+s.setup.span("syncslots"))
		file += s.setup.block("cluster-enabled yes\n") + s.setup.span("tls-cluster ") + "\n"
	}
	// The application searches, and the tests need not wait for further replicas before a full sync.
	s.writeConfig(m.server, file+"loadmodule search\nrepl-diskless-sync-delay 0\n")
	return m
}

func (s *site) installSentinel(m *machine, primaryIP string) {
	file := fill(s.setup.block("requirepass GROUPPASS"), "mymaster 10.0.0.1", "mymaster "+primaryIP)
	s.writeConfig(m.sentinel, file+fill(s.setup.block("tls-port"), "tls-port 6379", s.setup.span("tls-port")))
}

func (s *site) writeConfig(v *service, file string) {
	if s.topology == asyncFleet {
		s.setup.says("Leave out both `include` lines")
		file = includeLines.ReplaceAllString(file, "")
	}
	// A machine's /usr is read-only, so the packages' files are in the shared folder.
	file = fill(file, "/usr/share/valkey/", "/run/site/", "127.0.0.1 10.0.0.1", "127.0.0.1 "+v.machine.IP.String())
	if s.password == "" {
		file = loginLines.ReplaceAllString(file, "") + "protected-mode no\n"
	}
	v.machine.write(v.file, file)
}
