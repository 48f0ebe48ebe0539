package runbooks

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"valkey/testenv"
	"valkey/testenv/lab"
)

type topology string

const (
	asyncFleet    topology = "async"
	strictFleet   topology = "strict"
	strictCluster topology = "cluster"
)

// firstShard is the pages' name for a fleet, and secondShard that for the shard which is added to it.
const firstShard, secondShard = "mymaster", "two"

// site is a fleet or a cluster on which a recipe runs. The recipe keeps its fields true.
type site struct {
	*network
	// page has the recipe's sections, and setup those that say how to install a site.
	page, setup *excerpt
	topology    topology
	// members are the machines that should be running.
	members                    []*machine
	password, sentinelPassword string
	app                        *application
}

func (s *site) sharded() bool { return s.topology == strictCluster }

func (s *site) shards() (names []string) {
	for _, m := range s.members {
		if !slices.Contains(names, m.shard) {
			names = append(names, m.shard)
		}
	}
	return names
}

// lastShard is the fleet, or in a cluster a shard that got its slots by rebalance.
func (s *site) lastShard() string { return s.shards()[len(s.shards())-1] }

// servers returns the servers of the given shards, or of all.
func (s *site) servers(shards ...string) (servers []*service) {
	for _, m := range s.members {
		if len(shards) == 0 || slices.Contains(shards, m.shard) {
			servers = append(servers, m.server)
		}
	}
	return servers
}

func (s *site) sentinels() (sentinels []*service) {
	for _, m := range s.members {
		if m.sentinel.installed() {
			sentinels = append(sentinels, m.sentinel)
		}
	}
	return sentinels
}

// primary waits until just one of a shard's servers says that it is the primary.
func (s *site) primary(shard string) *service {
	s.t.Helper()
	var found []*service
	s.await("one primary of "+shard, testenv.Until(func() bool {
		found = slices.DeleteFunc(s.servers(shard), func(v *service) bool { return s.info(v, "role") != "master" })
		return len(found) == 1
	}))
	return found[0]
}

func (s *site) primaries() (primaries []*service) {
	for _, shard := range s.shards() {
		primaries = append(primaries, s.primary(shard))
	}
	return primaries
}

// replicas returns the replicas of the given shards, or of all.
func (s *site) replicas(shards ...string) []*service {
	return except(s.servers(shards...), s.primaries()...)
}

func except[T comparable](all []T, left ...T) []T {
	return slices.DeleteFunc(slices.Clone(all), func(v T) bool { return slices.Contains(left, v) })
}

func addrs(services []*service) (list []string) {
	for _, v := range services {
		list = append(list, v.addr())
	}
	return list
}

func (s *site) start(services ...*service) { noError(s.t, lab.Each(services, (*service).start)) }
func (s *site) stop(services ...*service)  { noError(s.t, lab.Each(services, (*service).stop)) }
func (s *site) kill(services ...*service)  { noError(s.t, lab.Each(services, (*service).kill)) }

// shutDown stops all sentinels, then the replicas, then the primaries.
func (s *site) shutDown() {
	s.stop(s.sentinels()...)
	s.stop(s.replicas()...)
	s.stop(s.servers()...)
}

// lose switches the machines of these servers off for good.
func (s *site) lose(servers ...*service) {
	for _, v := range servers {
		s.kill(v, v.machine.sentinel)
		s.members = except(s.members, v.machine)
	}
}

// connect returns a client of one server or sentinel.
func (s *site) connect(v *service) *redis.Client {
	options := &redis.Options{Addr: v.addr(), Dialer: s.dial, Password: s.password, MaxRetries: -1, DialerRetries: 1}
	if v == v.machine.sentinel {
		options.Password = s.sentinelPassword
	}
	return redis.NewClient(options)
}

// ask sends a command of the test's own, and returns the reply or the error as text.
func (s *site) ask(v *service, words ...any) string {
	client := s.connect(v)
	defer client.Close()
	reply, err := client.Do(s.t.Context(), words...).Result()
	if err != nil {
		return err.Error()
	}
	return fmt.Sprint(reply)
}

// info returns a field of INFO, or nothing if the service does not answer.
func (s *site) info(v *service, field string) string {
	_, rest, _ := strings.Cut(s.ask(v, "INFO"), "\n"+field+":")
	value, _, _ := strings.Cut(rest, "\r")
	return value
}

func (s *site) await(what string, obstacle func() error) {
	s.t.Helper()
	if err := testenv.Poll(context.Background(), testenv.Patience, obstacle); err != nil {
		s.t.Fatalf("FAILED: %s: %v", what, err)
	}
}

// awaitReply repeats a command until its reply contains want.
func (s *site) awaitReply(v *service, want string, words ...any) {
	s.t.Helper()
	s.await(fmt.Sprintf("%q in %v of %s", want, words, v.addr()), func() error {
		if reply := s.ask(v, words...); !strings.Contains(reply, want) {
			return errors.New(reply)
		}
		return nil
	})
}

var serversOption = regexp.MustCompile(`--servers (<.*>|\S+)`)

// withAllServers makes a script's --servers list the servers of all shards. A fleet keeps the page's list.
func (s *site) withAllServers(script string) string {
	if !s.sharded() {
		return script
	}
	return serversOption.ReplaceAllString(script, "--servers "+strings.Join(addrs(s.servers()), ","))
}

// onEachShard repeats a plain command of a fleet for each shard of a cluster.
func (s *site) onEachShard(line string) string {
	if !s.sharded() {
		return line
	}
	var script strings.Builder
	for _, shard := range s.shards() {
		script.WriteString(strings.Replace(line, "fleet", "fleet --primary-name "+shard, 1) + "\n")
	}
	return script.String()
}

func (s *site) awaitHealth() {
	s.t.Helper()
	s.desk.run("fleet wait-healthy --timeout 60 --servers " + strings.Join(addrs(s.servers()), ","))
}

// awaitCopies waits until the replicas have every write so far, which only strict mode promises by itself.
func (s *site) awaitCopies() {
	s.t.Helper()
	for _, shard := range s.shards() {
		primary := s.primary(shard)
		for _, replica := range except(s.servers(shard), primary) {
			s.await(replica.addr()+" catches up", testenv.Until(func() bool {
				var written, copied int64
				_, err := fmt.Sscan(s.info(primary, "master_repl_offset")+" "+s.info(replica, "slave_repl_offset"),
					&written, &copied)
				return err == nil && copied >= written
			}))
		}
	}
}

// prove has the application read and write, before and after the death of every primary.
func (s *site) prove() {
	s.awaitHealth()
	s.app.check("after the recipe")
	s.app.work()
	s.awaitCopies()
	s.kill(s.primaries()...)
	s.primaries()
	s.app.check("after a failover")
	s.app.work()
	s.app.check("after the last writes")
}
