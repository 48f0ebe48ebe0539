package runbooks

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"valkey/testenv"
)

// backUpMonday makes the backup that the pages restore, and returns what it holds. The application then goes on.
func backUpMonday(s *site) model {
	s.desk.run("fleet backup /backups/monday.rdb")
	monday := s.app.snapshot()
	s.app.work()
	return monday
}

// passSecond returns a second that lies after all writes so far, and before all later ones.
func passSecond(s *site) time.Time {
	s.awaitCopies()
	second := time.Now().UTC().Truncate(time.Second)
	s.await("the next second", testenv.Until(func() bool { return time.Now().Unix() > second.Unix()+1 }))
	return second
}

// onlyFile returns the name of the one file on the desk that matches a pattern.
func onlyFile(s *site, pattern string) string {
	files, err := filepath.Glob(s.desk.Path(pattern))
	if err != nil || len(files) != 1 {
		s.t.Fatalf("%s matches %v (%v)", pattern, files, err)
	}
	return strings.TrimPrefix(files[0], s.desk.Dir)
}

// shardOption limits a restore to one shard, if the site has several.
func shardOption(s *site, shard string) string {
	if !s.sharded() {
		return ""
	}
	return " " + fill(s.page.span("--shard"), "NAME", shard)
}

func backUpAndRestore(s *site) {
	s.desk.run(s.page.block("fleet backup"))
	monday := s.app.snapshot()
	var replaced []model
	for _, restore := range s.page.lines("fleet restore") {
		s.app.work()
		replaced = append(replaced, s.app.snapshot())
		s.desk.run(restore)
		s.app.model.revert(monday, func(key) bool { return true })
		s.app.check("after " + restore)
	}
	s.desk.run("fleet restore " + onlyFile(s, "/backups/"+fill(s.page.span("replaced-"), "<time>", "*")))
	s.app.model = replaced[0]
}

var cronSchedule = regexp.MustCompile(`(?m)^(\S+ ){5}root `)

func loseAllMachines(s *site) {
	s.desk.run(s.onEachShard("fleet ACL SETUSER shop on '>secret' '~session:*' +get"))
	s.desk.run(s.onEachShard("fleet ACL LIST >users.txt"))
	job := cronSchedule.ReplaceAllString(s.page.block("* * *"), "")
	nightly := "(unset ${!VALKEYCLI_*}; set -a\n" + job + ") </dev/null"
	s.desk.run(nightly)
	s.lose(s.servers()...)

	restore := s.page.lines("fleet()")
	s.desk.run(restore[0])
	s.installFleet(newSubnet)
	if s.sharded() {
		s.page.says("once for each shard")
		s.installSecondShard(newSubnet)
	}
	backup := onlyFile(s, "/backups/*.rdb")
	s.desk.run(fill(restore[1], "/backups/mymaster-20260314T031500Z.rdb", backup))
	s.desk.run(s.page.span("replicate-acl"))
	s.desk.run(s.onEachShard(restore[2]))
	for _, server := range s.servers() {
		s.awaitReply(server, "OK", "AUTH", "shop", "secret")
	}
	s.desk.run(fill(nightly, oldSubnet, newSubnet))
}

func restoreSomeKeys(s *site) {
	before := s.app.snapshot()
	second := passSecond(s)
	s.app.work()
	s.page.says("for each shard")
	for _, shard := range s.shards() {
		m := s.replicas(shard)[0].machine
		m.run(fill(s.page.block("valkey-check-aof"), "2026-03-14 14:04:59", second.Format(time.DateTime)))
		m.run(s.page.block("--dry-run"))
	}
	s.app.model.revert(before, func(k key) bool { return k.kind() == "session" && before[k] != "" })
}

func restoreOneDatabase(s *site) {
	monday := backUpMonday(s)
	s.desk.run(s.page.block("--database"))
	s.app.model.revert(monday, func(k key) bool { return k.database == otherDatabase })
}

func undoFlush(s *site) {
	for _, shard := range slices.Backward(s.shards()) {
		s.app.work()
		s.primary(shard).tell("FLUSHALL")
		s.awaitCopies()
		s.replicas(shard)[0].machine.run(strings.TrimSpace(s.page.block("--before-flush")) + shardOption(s, shard))
		s.app.check("after the flush of " + shard + " is undone")
	}
}

func goBackInTime(s *site) {
	before := s.app.snapshot()
	noon := passSecond(s).In(time.FixedZone("", 3600)).Format(time.DateTime)
	s.app.work()
	for _, primary := range s.primaries() {
		primary.tell("FLUSHALL")
	}
	for _, primary := range s.primaries() {
		m := primary.machine
		m.run(fill(s.page.block("--list"), "2026-12-27 12:00:00", noon))
		m.run("fleet restore noon.rdb" + shardOption(s, m.shard))
	}
	s.app.model = before
}

func restoreByHand(s *site) {
	primary, replicas := s.primary(firstShard), s.replicas()
	m := primary.machine
	m.run(s.page.block("--rdb"))
	if s.sharded() {
		s.page.says("A strict cluster cannot be restored by hand")
		s.desk.refuses("strict cluster", "fleet configure min-sync-replicas 0")
		return
	}
	backup := s.app.snapshot()
	s.app.work()
	s.desk.run("fleet configure min-sync-replicas 0")
	s.shutDown()

	m.run(fill(s.page.block("install "), "/path/to", "/root"))
	primary.configure(s.page.span("appendonly no"))
	s.start(primary)
	s.awaitReply(primary, "PONG", "PING")
	primary.tell(s.page.span("CONFIG SET appendonly"))
	s.awaitReply(primary, s.page.span("aof_rewrite_in_progress"), "INFO")
	primary.configure("appendonly yes")
	for _, replica := range replicas {
		replica.machine.run("cd " + dataFolder + "; [ ! -e dump.rdb ] || mv dump.rdb /tmp; mv appendonlydir /tmp")
	}
	s.start(replicas...)
	for _, sentinel := range s.sentinels() {
		sentinel.machine.run("rm -r " + s.page.span(".quorum"))
	}
	s.start(s.sentinels()...)
	if s.topology == strictFleet {
		s.awaitHealth()
		s.desk.run("fleet configure min-sync-replicas 1")
	}
	s.app.model = backup
}

func repairAOF(s *site) {
	s.app.work()
	s.awaitCopies()
	replica := s.replicas(s.lastShard())[0]
	m := replica.machine
	s.stop(replica)
	m.run(fmt.Sprintf(`sed -i '0,/^\*3\r$/s//?3\r/' %s/appendonlydir/*.incr.aof`, dataFolder))
	m.refuses("Bad file format", replica.program+" "+replica.file)
	m.run("cd " + dataFolder + "; " + s.page.span("--fix"))
	s.start(replica)
	s.awaitHealth()
	promote(s, replica)
}
