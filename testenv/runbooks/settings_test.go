package runbooks

import (
	"bytes"
	"crypto/tls"
	"errors"
	"strings"
)

// wantSetting wants every server to have a value, and the directive in its file.
func wantSetting(s *site, name, value string) {
	s.t.Helper()
	for _, server := range s.servers() {
		s.awaitReply(server, ":"+value+"]", "CONFIG", "GET", name)
		if !strings.Contains(server.machine.read(server.file), "\n"+name+" ") {
			s.t.Errorf("the file of %s lacks %s", server.addr(), name)
		}
	}
}

func changeSettings(s *site) {
	s.desk.run(s.page.block("maxmemory"))
	wantSetting(s, "maxmemory", "4294967296")
	s.desk.run(s.page.span("fleet configure save"))
	wantSetting(s, "save", "900 1")
	s.desk.run(s.page.block("priority-subnets"))
	wantSetting(s, "maxclients-reserved", "32")
	s.desk.refuses("replicas", "fleet configure min-replicas-to-write 3")

	s.desk.prints("configure", s.page.span("fleet history"))
	s.desk.refuses("rolling", `fleet rolling --exec 'ssh {host} ". /run/site/session; fleet configure hz 5 --timeout 1"'`)
	for _, server := range s.servers() {
		s.awaitReply(server, "hz:10]", "CONFIG", "GET", "hz")
	}
}

func addCacheBesideQueues(s *site) {
	s.desk.run(s.page.block("fleet configure"))
	restartSome(s)
	wantSetting(s, "evictable-databases", "1")
	wantSetting(s, "maxmemory-policy", "allkeys-lru")
	s.awaitHealth()
	s.desk.refuses("names database 99", "fleet configure evictable-databases 99 --yes")
	wantSetting(s, "evictable-databases", "1")

	s.desk.run(s.page.span("configure maxmemory-policy noeviction"))
	s.desk.run(s.page.span("configure evictable-databases all"))
	for _, server := range s.servers() {
		s.awaitReply(server, ":noeviction]", "CONFIG", "GET", "maxmemory-policy")
		if strings.Contains(server.machine.read(server.file), "\nevictable-databases ") {
			s.t.Errorf("the file of %s still has evictable-databases, which an older server refuses", server.addr())
		}
	}
}

// restartSome restarts a sentinel and a replica of each shard, which then have only what their files say.
func restartSome(s *site) {
	some := s.sentinels()[:1]
	for _, shard := range s.shards() {
		some = append(some, s.replicas(shard)[0])
	}
	s.stop(some...)
	s.start(some...)
}

func changePasswords(s *site) {
	rotate := s.page.block("rotate-password")
	servers, sentinels := s.page.span("_NEW_AUTH"), s.page.span("_NEW_SENTINEL_AUTH")
	for _, user := range []string{"sentinel", "replica"} {
		s.desk.run("export " + servers + "=new-" + user + "\n" +
			fill(rotate, "rotate-password", "rotate-password "+fill(s.page.span("--for"), "sentinel", user)))
	}
	s.password, s.sentinelPassword = "new-client", "new-group"
	s.desk.run("export " + servers + "=new-client " + sentinels + "=new-group\n" + rotate)
	s.desk.run("export VALKEYCLI_AUTH=new-client VALKEYCLI_SENTINEL_AUTH=new-group")
	restartSome(s)
	for _, server := range s.servers() {
		s.awaitReply(server, "WRONGPASS", "AUTH", "CLIENTPASS")
		s.awaitReply(server, "WRONGPASS", "AUTH", "sentinel", "SENTINELPASS")
		s.awaitReply(server, "WRONGPASS", "AUTH", "replica", "REPLICAPASS")
	}
	for _, sentinel := range s.sentinels() {
		s.awaitReply(sentinel, "WRONGPASS", "AUTH", "GROUPPASS")
	}
}

func setFirstPassword(s *site) {
	s.page.says("has to reach the servers of all shards")
	for _, line := range append(s.page.lines("each()"), s.page.lines("requirepass")...) {
		switch {
		case !s.sharded():
		case strings.HasPrefix(line, "each()"):
			line = fill(line, "10.0.0.3", "10.0.0.3 $([ $1 = 26379 ] || echo d e f)")
		case strings.Contains(line, firstShard):
			line += "\n" + fill(line, firstShard, secondShard)
		case strings.HasPrefix(line, "fleet --user"):
			line = s.onEachShard(line)
		}
		s.desk.run(line)
	}
	s.password, s.sentinelPassword = "CLIENTPASS", "GROUPPASS"
	restartSome(s)
	for _, v := range append(s.servers(), s.sentinels()...) {
		s.awaitReply(v, "WRONGPASS", "AUTH", "default", "anything")
	}
}

func replicateUsers(s *site) {
	s.desk.run("fleet configure " + s.page.block("replicate-acl"))
	s.page.says("Send a change to every primary")
	for _, primary := range s.primaries() {
		primary.tell(fill(s.page.block("role="), "role ", "ACL SETROLE ", "user ", "ACL SETUSER ", ">", `\>`))
	}
	restartSome(s)
	for _, server := range s.servers() {
		s.awaitReply(server, "OK", "ACL", "DRYRUN", "app", "GET", "cache:1")
	}
}

// renewCertificates takes the page's quicker way first, and then leaves the loading to the timer.
func renewCertificates(s *site) {
	renew(s, func() {
		s.desk.run(fill(s.page.span("CONFIG SET"), "CONFIG SET", "fleet configure", "<path>", "/etc/valkey/tls.crt"))
		for _, sentinel := range s.sentinels() {
			s.stop(sentinel)
			sentinel.configure(s.page.span("reload-interval") + " 1")
			s.start(sentinel)
			s.awaitHealth()
		}
	})
	s.desk.run("fleet configure " + s.page.span("reload-interval") + " 1")
	renew(s, func() {})
}

// renew replaces all certificates, calls load, and waits until every process shows its new one.
func renew(s *site, load func()) {
	issued := map[*machine][]byte{}
	for _, m := range s.members {
		issued[m] = s.certify(m)
	}
	load()
	for _, v := range append(s.servers(), s.sentinels()...) {
		s.await("the new certificate of "+v.addr(), func() error {
			conn, err := s.dial(s.t.Context(), "tcp", v.addr())
			if err != nil {
				return err
			}
			defer conn.Close()
			if !bytes.Equal(conn.(*tls.Conn).ConnectionState().PeerCertificates[0].Raw, issued[v.machine]) {
				return errors.New("it shows another")
			}
			return nil
		})
	}
}

// switchStrictMode leaves the fleet's mode by hand, and returns to it by the task.
func switchStrictMode(s *site) {
	on, off := s.page.span("SET min-sync-replicas 1"), s.page.span("SET min-sync-replicas 0")
	task := "fleet " + s.page.span("configure")
	primary, replicas, sentinel := s.primary(firstShard), s.replicas(), s.sentinels()[0]
	before, after := "1", "0"
	switch s.topology {
	case strictCluster:
		s.page.says("refuses that")
		s.desk.refuses("min-sync-replicas", primary.cli(off))
		s.desk.refuses("strict cluster", fill(task, "1", "0"))
		wantSetting(s, "min-sync-replicas", "1")
		return
	case strictFleet:
		primary.tell(off)
		tellAll(replicas, off)
	case asyncFleet:
		before, after = after, before
		tellAll(replicas, on)
		s.desk.repeat(s.page.span("sync-lease"), sentinel.cli(named(s.page.span("SENTINEL MASTER"), firstShard)))
		quorum := sentinel.cli(named(s.page.span("CKQUORUM"), firstShard))
		s.desk.repeat("no warning", quorum+" | grep -vF '[sync-' && echo no warning")
		primary.tell(on)
		s.desk.repeat(s.page.span("sync_state"), primary.cli(s.page.span("INFO")))
	}
	tellAll(s.servers(), s.page.span("REWRITE"))
	s.awaitReply(primary, ":"+after+"]", "CONFIG", "GET", "min-sync-replicas")
	s.app.work()
	s.desk.run(fill(task, "1", before))
	for _, server := range s.servers() {
		s.awaitReply(server, ":"+before+"]", "CONFIG", "GET", "min-sync-replicas")
	}
}
