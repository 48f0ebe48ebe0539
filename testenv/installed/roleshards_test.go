//go:build dist

package installed

import (
	"strconv"
	"strings"
	"testing"

	"filippo.io/age"
	"github.com/redis/go-redis/v9"

	"valkey/testenv/fakes3"
)

const confirmShards = "valkey_shards_confirm=true"

// TestRoleShardsARunningFleet takes the steps of docs/guide/operate.md#add-shards, with an encrypted archive.
func TestRoleShardsARunningFleet(t *testing.T) {
	s := newSite(t)
	s.vars.Strict = true
	identity, err := age.GenerateHybridIdentity()
	if err != nil {
		t.Fatal(err)
	}
	s.vars.Archive, s.vars.ArchiveRecipient = "s3://"+fakes3.Bucket, identity.Recipient().String()
	s.vars.ArchiveVariables = variablesFor(startS3(t, s.network))
	l := beginLife(t, s)

	s.vars.Cluster = true
	s.refuses(confirmShards)
	s.apply("the adoption", true, "-e", confirmShards)
	l.check("the adoption")

	client := redis.NewClusterClient(&redis.ClusterOptions{
		Addrs: []string{s.hosts[0].address + ":6379"}, Password: s.password,
	})
	defer client.Close()
	const keys = 200
	for i := range keys {
		if err := client.Set(t.Context(), strconv.Itoa(i), i, 0).Err(); err != nil {
			t.Fatal(err)
		}
	}

	s.hosts = append(s.hosts, s.boot(), s.boot(), s.boot())
	s.vars.Shards = 2
	s.apply("a second shard", true, "-e", confirmShards)
	s.wantOnAll("shard_slots:8192", "info", "cluster")
	wantAllKeys := func() {
		for i := range keys {
			if got, err := client.Get(t.Context(), strconv.Itoa(i)).Int(); got != i || err != nil {
				t.Fatalf("key %d has %d, %v", i, got, err)
			}
		}
	}
	wantAllKeys()
	s.apply("a run after that", false)

	var seconds []string
	for _, h := range s.hosts {
		info := func() string { return s.ask(h, "info", "replication") }
		if strings.Contains(info(), "role:master") {
			seconds = append(seconds, awaitArchived(t, info))
		}
	}
	for i := range keys {
		if err := client.Del(t.Context(), strconv.Itoa(i)).Err(); err != nil {
			t.Fatal(err)
		}
	}
	restore := "fleet-archive restore --yes --keys '[0-9]*' --at " + seconds[0]
	s.hosts[1].run("cd $(mktemp -d); " + restore + " 2>&1 | grep -e --identity")
	s.hosts[1].run("cd $(mktemp -d); echo " + identity.String() + " >key; " + restore + " --identity key")
	wantAllKeys()
}
