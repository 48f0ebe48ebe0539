package runbooks

import (
	"regexp"
	"strings"

	"github.com/redis/go-redis/v9"

	"valkey/testenv"
	"valkey/testenv/shipped"
)

// promote makes a replica the primary of its shard, unless a busy machine has already caused that failover.
func promote(s *site, replica *service) {
	m := replica.machine
	if s.primary(m.shard) != replica {
		s.sentinels()[0].tell("SENTINEL FAILOVER " + m.shard + " COORDINATED TO " + replica.addr())
	}
	awaitPrimary(s, replica)
}

func awaitPrimary(s *site, server *service) {
	m := server.machine
	for _, sentinel := range s.sentinels() {
		s.awaitReply(sentinel, m.Name+" ", "SENTINEL", "GET-MASTER-ADDR-BY-NAME", m.shard)
	}
	s.awaitHealth()
}

func failOverAsPlanned(s *site) {
	sentinel := s.sentinels()[0]
	sentinel.tell(s.page.block("SENTINEL PAUSE"))
	awaitPrimary(s, s.at("10.0.0.3").server)
	s.desk.prints("network work", s.page.span("fleet history"))
	s.app.work()
	first := s.at("10.0.0.1").server
	promote(s, first)
	s.desk.run(s.page.block("hand-over"))
	s.awaitReply(first, "master_link_status:up", "INFO")
	s.awaitHealth()

	primary := s.primary(s.lastShard())
	primary.tell(s.page.span("SHUTDOWN FAILOVER"))
	noError(s.t, primary.awaitExit())
	s.app.work()
	s.start(primary)
}

var itemName = regexp.MustCompile(`\S*\d{8}T\d{6}Z-\w+`)

// forceFailover promotes a replica that has missed writes, and gets those back from a server that has set them aside.
func forceFailover(s *site) {
	shard := s.lastShard()
	primary, replicas := s.primary(shard), s.replicas(shard)
	stale, emptied := replicas[0], replicas[1]
	s.stop(stale)
	s.app.work()
	s.kill(primary, emptied)
	emptied.machine.run("rm -r " + dataFolder + "/*")
	s.start(stale, emptied)
	sentinel := s.sentinels()[0]
	if s.topology != asyncFleet {
		s.awaitReply(sentinel, "sync-waits", "SENTINEL", "CKQUORUM", shard)
	}
	s.await("the forced failover", testenv.Until(func() bool {
		// An asynchronous fleet may have failed over by itself, and FORCE is refused until the replica has answered.
		if s.info(stale, "role") == "master" {
			return true
		}
		_, err := s.desk.try(sentinel.cli(named(s.page.span("FORCE"), shard)))
		return err == nil
	}))
	s.awaitReply(stale, "role:master", "INFO")
	s.start(primary)
	awaitPrimary(s, stale)

	steps := s.page.lines("set-aside list")
	item := itemName.FindString(s.desk.run(steps[0]))
	for _, step := range steps[1:] {
		if strings.Contains(step, " restore ") {
			step += shardOption(s, shard)
		}
		s.desk.run(itemName.ReplaceAllString(step, item))
	}
}

// runAlone follows the page for one server, on a machine whose fellows are down.
func runAlone(s *site, m *machine) {
	leave := s.page.block("CONFIG SET")
	if s.topology == asyncFleet {
		leave = fill(leave, "min-sync-replicas", s.page.span("min-replicas-to-write"))
	}
	m.server.tell(leave)
	m.repeat("s_down", m.sentinel.cli(s.page.span("LOCAL MASTER")))
	m.repeat("s_down", m.sentinel.cli(s.page.span("LOCAL REPLICAS")))
	m.sentinel.tell(s.page.block("FORCE"))
	s.app.check("on one server")
	s.app.work()
}

func runOnOneServer(s *site) {
	a, b, survivor := s.at("a"), s.at("b"), s.at("c")
	others := []*service{a.sentinel, b.sentinel, a.server, b.server}
	s.kill(others...)
	if s.sharded() {
		s.page.says("refuses step 1")
		survivor.refuses("min-sync-replicas", survivor.server.cli(s.page.block("CONFIG SET")))
	} else {
		runAlone(s, survivor)
	}
	s.start(others...)
	if s.topology == strictFleet {
		awaitPrimary(s, survivor.server)
		s.desk.run("fleet configure min-sync-replicas 1")
	}
}

// chooseHistory lets a survivor and the two other machines take writes apart, and keeps those of the two.
func chooseHistory(s *site) {
	a, b, survivor := s.at("a"), s.at("b"), s.at("c")
	pair := []*service{a.sentinel, b.sentinel, a.server, b.server}
	shared := s.app.snapshot()
	s.stop(pair[:2]...)
	s.stop(b.server)
	s.stop(a.server)
	runAlone(s, survivor)
	s.stop(survivor.sentinel, survivor.server)

	s.start(pair...)
	s.app.model = shared
	s.app.work()
	chosen := s.primary(firstShard)
	// The survivor would give way to a pair that serves, so it returns while that is down again.
	s.stop(pair[:2]...)
	s.stop(b.server)
	s.stop(a.server)
	s.start(survivor.server, survivor.sentinel)
	s.start(pair...)
	for _, sentinel := range s.sentinels() {
		s.awaitReply(sentinel, survivor.Name, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", firstShard)
		s.awaitReply(sentinel, s.page.span("sync-diverged"), "SENTINEL", "CKQUORUM", firstShard)
	}
	for _, m := range []*machine{a, b} { // The warning comes with the first of them that the sentinel has dialed again.
		s.awaitReply(survivor.sentinel, m.Name+":6379 it missed the end", "SENTINEL", "CKQUORUM", firstShard)
	}
	force := named(s.page.span("FORCE TO"), firstShard)
	survivor.sentinel.tell(fill(force, "<host>", chosen.machine.Name, "<port>", "6379"))
	s.awaitReply(survivor.server, "master_link_status:up", "INFO")
	s.desk.run("fleet configure min-sync-replicas 1")
}

// loseSentinels has the last sentinel form a new group, which the others join with empty folders.
func loseSentinels(s *site) {
	survivor, lost := s.sentinels()[0], s.sentinels()[1:]
	s.kill(lost...)
	s.awaitReply(survivor, "in-contact:no", "SENTINEL", "QUORUM", "STATUS")
	survivor.tell(s.page.span("FORCE-NEW-GROUP"))
	s.awaitReply(survivor, "in-contact:yes", "SENTINEL", "QUORUM", "STATUS")
	s.app.work()
	for _, sentinel := range lost {
		sentinel.machine.run("cd /etc/valkey; rm -r sentinel.conf.quorum; sed -i '/^sentinel myid/d' sentinel.conf")
	}
	s.start(lost...)
}

func useFrontPort(s *site) {
	command := fill(strings.TrimSpace(s.page.block(" front ")),
		"secret", s.sentinelPassword, "valkey-sentinel", "exec valkey-sentinel")
	if s.topology == strictFleet {
		files, err := shipped.Current()
		noError(s.t, err)
		command += " " + strings.Join(files.FrontOptions, " ")
	}
	noError(s.t, s.desk.newProcess("front", "bash", "-c", command+" $(cat /run/site/tls-options)").Start())
	client := redis.NewClient(&redis.Options{Addr: "127.0.0.1:6400", Dialer: s.dial, Password: s.password})
	defer client.Close()
	s.await("the front port", func() error { return client.Ping(s.t.Context()).Err() })
	promote(s, s.replicas(firstShard)[0])

	differences, err := s.app.model.differences(s.t.Context(), client, 0)
	if s.sharded() {
		s.page.says("gets MOVED for the other shards' keys")
		if err == nil || !strings.Contains(err.Error(), "MOVED") {
			s.t.Errorf("the keys of another shard: %v, %v", differences, err)
		}
		return
	}
	noError(s.t, err)
	if len(differences) > 0 {
		testenv.Lost(s.t, "through the front port, %v", differences)
	}
}
