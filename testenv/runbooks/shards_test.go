package runbooks

import (
	"fmt"
	"strings"

	"valkey/internal/slot"
)

// keysOf returns a function that reports whether a key is on that shard now.
func keysOf(s *site, shard string) func(key) bool {
	primary := s.primary(shard)
	client := s.connect(primary)
	defer client.Close()
	ranges, err := client.ClusterSlots(s.t.Context()).Result() //nolint:staticcheck // Valkey has not deprecated it.
	noError(s.t, err)
	return func(k key) bool {
		n := slot.Of([]byte(k.name))
		for _, r := range ranges {
			if r.Start <= n && n <= r.End {
				return r.Nodes[0].Addr == primary.addr()
			}
		}
		return false
	}
}

// withAddresses replaces the names of a script's servers.
func withAddresses(s *site, script string) string {
	s.setup.says("The letters stand for IP addresses")
	for name, ip := range hostNames {
		script = fill(script, " "+name+":", " "+ip+":")
	}
	return script
}

func startThirdShard(s *site) { s.startEmpty("three", hostNames["g"], hostNames["h"], hostNames["i"]) }

func wantKeysOnEveryShard(s *site) {
	for _, primary := range s.primaries() {
		s.awaitReply(primary, "session:", "KEYS", "*")
	}
}

func growToThreeShards(s *site) {
	s.desk.run(s.page.block("fleet()"))
	adopt := s.page.block("adopt mymaster\n")
	if s.topology == asyncFleet {
		s.page.says("An asynchronous fleet is refused")
		s.desk.refuses("min-sync-replicas", adopt)
		return
	}
	if s.topology == strictFleet {
		tellAll(s.servers(), "ACL SETUSER replica "+fill(s.setup.span("syncslots"), "|", `\|`))
		s.desk.run(s.page.span("fleet configure"))
		s.desk.run(s.page.block("rolling"))
		s.app.work()
		s.desk.run(s.page.block("--dry-run"))
		s.desk.run(adopt)
		s.app.check("with a Sentinel client")
		s.topology = strictCluster
		s.startEmpty(secondShard, hostNames["d"], hostNames["e"], hostNames["f"])
	}
	startThirdShard(s)
	s.desk.run(withAddresses(s, s.page.block("shard add")))
	s.desk.run(s.page.block("rebalance"))
	wantKeysOnEveryShard(s)
}

func operateCluster(s *site) {
	remove := s.page.span("shard remove three")
	if !s.sharded() {
		s.page.says("refuse a fleet that is not a cluster")
		backUpMonday(s)
		for _, task := range []string{
			"rebalance", "shard remove mymaster", "shard remove mymaster --dead",
			"backup /backups/one.rdb --shard mymaster", "restore /backups/monday.rdb --shard mymaster",
			"shard add mymaster " + strings.Join(addrs(s.servers()), " "),
		} {
			s.desk.refuses("cluster", "fleet "+task)
		}
		return
	}
	s.desk.run(s.page.span("fleet status") + "\n" + s.page.span("fleet check"))
	old := s.primary(secondShard)
	s.sentinels()[0].tell(named(s.page.span("COORDINATED"), secondShard))
	s.awaitReply(old, "master_link_status:up", "INFO")
	addFourthServer(s, secondShard)
	s.lose(old)
	s.desk.run(s.withAllServers(s.page.span("forget-retired")))
	wantForgotten(s, old.machine)

	s.desk.run(fill(s.page.span("--cluster call"), "…", `FUNCTION LOAD "`+fill(library, "app", "more", "put", "add")+`"`))
	for _, server := range s.servers() {
		s.awaitReply(server, "more", "FUNCTION", "LIST")
	}
	startThirdShard(s)
	s.desk.run("fleet shard add three " + strings.Join(addrs(s.servers("three")), " ") + "\nfleet rebalance")
	wantKeysOnEveryShard(s)
	s.app.work()
	s.desk.run(remove)
	s.lose(s.servers("three")...)
}

func useClusterCommands(s *site) {
	s.page.says("A fleet refuses them, and a strict cluster takes only `backup`")
	commands := s.page.lines("--cluster backup")
	if !s.sharded() {
		for _, command := range commands {
			s.desk.refuses("cluster", command)
		}
		return
	}
	s.desk.run(commands[0])
	monday := s.app.snapshot()
	s.app.work()
	for _, command := range commands[1:] {
		s.desk.refuses("strict cluster", command)
	}
	s.app.check("after the refusals")
	s.desk.run("fleet restore /backups/monday")
	s.app.model = monday
}

func restoreOneShard(s *site) {
	monday := backUpMonday(s)
	commands := s.page.lines("--shard")
	s.desk.run(commands[0])
	backups := []model{s.app.snapshot(), monday}
	for i, restore := range commands[1:] {
		s.app.work()
		s.desk.run(restore)
		s.app.model.revert(backups[i], keysOf(s, secondShard))
		s.app.check("after " + restore)
	}
}

// dropSupersededKeys takes a shard's disks back to before it gave a slot away.
func dropSupersededKeys(s *site) {
	onDisks := func(script string) {
		servers := s.servers(secondShard)
		s.kill(servers...)
		for _, server := range servers {
			server.machine.run(script)
		}
		s.start(servers...)
	}
	onDisks("cp -a " + dataFolder + " /tmp/snapshot")
	s.awaitHealth()
	source, target := s.primary(secondShard), s.primary(firstShard)
	moved := s.ask(source, "RANDOMKEY")
	n := slot.Of([]byte(moved))
	source.tell(fmt.Sprintf("CLUSTER MIGRATESLOTS SLOTSRANGE %d %d NODE %s", n, n, s.ask(target, "CLUSTER", "MYID")))
	s.awaitReply(target, moved, "KEYS", moved)
	onDisks("rm -r " + dataFolder + "; mv /tmp/snapshot " + dataFolder)

	s.desk.repeat(s.page.span("slots-superseded"), s.page.span("fleet status"))
	s.app.check("while keys are superseded")
	source = s.primary(secondShard)
	source.machine.run(s.page.span("--rdb") + " superseded.rdb")
	s.page.says("CLUSTER FLUSHSLOT on its primary")
	source.tell(fmt.Sprint("CLUSTER FLUSHSLOT ", n))
	s.awaitReply(source, "shard_superseded_slots:0", "INFO", "cluster")
}

func watchForgottenShard(s *site) {
	tellAll(s.sentinels(), "SENTINEL REMOVE "+secondShard)
	s.desk.repeat(s.page.span("shard-unwatched"), "fleet status")
	s.app.work()
	s.desk.run(withAddresses(s, s.page.block("shard add")))
}

func refillEmptiedShard(s *site) {
	monday := backUpMonday(s)
	s.app.model.revert(monday, keysOf(s, secondShard))
	servers := s.servers(secondShard)
	s.kill(servers...)
	for _, server := range servers {
		server.machine.run("rm -r " + dataFolder + "/*")
	}
	s.start(servers...)
	s.desk.repeat(s.page.span("slots-unowned"), "fleet status")
	s.desk.run(withAddresses(s, s.page.block("rebalance")))
}

func removeDeadShard(s *site) {
	monday := backUpMonday(s)
	lost := keysOf(s, secondShard)
	dead := s.servers(secondShard)
	s.lose(dead...)
	s.desk.repeat("shard-unserved", "fleet status")
	s.desk.prints("--slots 8192-16383", s.page.block("--dead"))
	s.app.model.revert(monday, lost)
	for _, server := range dead {
		wantForgotten(s, server.machine)
	}
}
