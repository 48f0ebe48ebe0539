//go:build dist

package installed

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"valkey/testenv"
	"valkey/testenv/traffic"
)

// growTo boots the machines of further shards.
func (s *site) growTo(shards int) {
	s.t.Helper()
	for len(s.hosts) < 3*shards {
		s.hosts = append(s.hosts, s.boot())
	}
	s.vars.Shards = shards
}

// wantShardPorts checks that the machine's front port sends cluster clients to its own ports, one for each shard.
func (a *applicationHost) wantShardPorts(want string) {
	a.t.Helper()
	const cli = `PATH=$PATH:/usr/local/lib/valkey-front VALKEYCLI_AUTH=SHOPPASS valkey-cli --user shop -p 6400`
	a.want(cli+` CLUSTER NODES | grep -oP '127.0.0.1:\K\d+' | sort | xargs`, want)
}

// TestRoleShardsAFleetWithFrontPorts grows a fleet with exactly once to two shards in one step, and then to three.
func TestRoleShardsAFleetWithFrontPorts(t *testing.T) {
	s := newSite(t)
	s.vars.ExactlyOnce, s.vars.ReplicateACL = true, true
	s.vars.FrontPort = 6400
	// Ten machines on a few cores stall each other for longer than the default allows.
	s.vars.PrimaryConfig = map[string]string{"recover-within-milliseconds": "6000"}
	a := s.addApplication(s.boot())
	a.vars.Options = "--unixsocket " + frontSocket
	s.apply("the first run", true)
	s.addShop()
	wantTexts(t, s.askFront(s.hosts[0], "set", "greeting", "hello"), "OK")

	s.growTo(2)
	s.refuses("6379 is valkey_port", "-e", "valkey_front_port=6378")
	s.refuses("6401 is its own --http-port", "-e", `{"valkey_front_options": "--http-port 6401"}`)
	s.refuses(a.address+":6400 lack --cluster", "-e", confirmShards, "--limit=valkey")
	member := s.addApplication(s.hosts[3])
	s.refuses("cannot have --unixsocket", "-e", confirmShards)
	wantTexts(t, s.ask(s.hosts[0], "info", "cluster"), "shard_slots:16384")
	a.vars.Options = ""
	s.apply("a second shard", true, "-e", confirmShards)
	s.wantOnAll("shard_slots:8192", "info", "cluster")
	a.wantShardPorts("6400 6401")

	work := startClusterCounters(t, s.hosts[0].address+":6400", s.password)
	const frontState = "echo $(sha256sum " + frontFile + ") $(systemctl show -p InvocationID,ExecReload " + frontUnit + ")"
	before := a.run(frontState)
	s.growTo(3)
	a.run("systemd-run --unit squatter --socket-property ListenStream=127.0.0.1:6402 true")
	s.refuses("the ports 6400-6402, one for each shard, but 6402 is in use", "-e", confirmShards)
	wantTexts(t, s.ask(s.hosts[6], "info", "cluster"), "shard_slots:0")
	a.run("systemctl stop squatter.socket")
	s.apply("a third shard", true, "-e", confirmShards)
	work.Check(t, "a third shard")
	a.want(frontState, before)
	a.wantShardPorts("6400 6401 6402")
	member.wantShardPorts("6400 6401 6402")
	wantTexts(t, s.ask(s.hosts[0], "sentinel", "master", "mymaster-3"), "recover-within-milliseconds 6000")
	s.apply("a run after that", false)

	s.hosts[0].run("systemctl reload " + frontUnit)
	for _, h := range s.hosts[3:] {
		if strings.HasPrefix(s.ask(h, "role"), "[master") {
			docker(t, "kill", h.id)
			break
		}
	}
	work.Check(t, "a reload, and the loss of a further shard's primary")
	a.run("systemctl reload " + frontUnit)
	a.wantShardPorts("6400 6401 6402")

	a.run("echo OPTIONS=--port 6401 >/etc/valkey/front-other.env")
	s.refuses("6401 is the --port in /etc/valkey/front-other.env", onlyApplications)
}

// startClusterCounters counts through a front port until the test ends. Their keys are random, so there are many.
func startClusterCounters(t *testing.T, address, password string) *traffic.Application {
	t.Helper()
	work := traffic.NewApplication(t.Context(), 100*time.Millisecond)
	t.Cleanup(work.Stop)
	for i := range 12 {
		work.Counter("counter "+strconv.Itoa(i), redis.NewClusterClient(&redis.ClusterOptions{
			Addrs: []string{address}, Password: password, ReadTimeout: testenv.Patience,
		}))
	}
	work.Check(t, "the start")
	return work
}

func TestRoleAnnouncesTheNamesOfAClustersFrontPorts(t *testing.T) {
	s, ca := newSite(t), newAuthority(t)
	s.vars.ExactlyOnce, s.vars.Cluster = true, true
	s.vars.FrontPort = 6400
	ca.issue(testenv.Identity{Names: s.nameHosts()})
	s.useTLS(ca)
	s.apply("the first run", true)
	for _, h := range s.hosts {
		await(t, time.Minute, "the front port names "+h.name(), func() bool {
			return strings.Contains(s.askFront(h, "cluster", "slots"), fmt.Sprint("[", h.name(), " 6400 "))
		})
	}

	// One shard needs no --cluster, so a front port may keep its Unix socket.
	out := s.apply("a socket", true, "-e", `{"valkey_front_options": "--unixsocket `+frontSocket+`"}`)
	wantTexts(t, out, "can serve only one shard")
	wantTexts(t, s.askFront(s.hosts[0], "ping"), "PONG")
}
