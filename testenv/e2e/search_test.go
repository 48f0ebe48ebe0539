//go:build e2e

package e2e

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/redis/go-redis/v9"

	"valkey/testenv"
)

func floats(v ...float32) string {
	b, _ := binary.Append(nil, binary.LittleEndian, v)
	return string(b)
}

// TestGoRedisSearch uses the library's typed FT commands, in both protocols, and finds the index again after a crash.
func TestGoRedisSearch(t *testing.T) {
	t.Parallel()
	s := testenv.Start(t, "--loadmodule", "/usr/lib/valkey/libsearch.so", "--appendonly", "yes",
		"--appendfsync", "always")
	c, ctx := redis.NewClient(&redis.Options{Addr: s.Addr, ReadTimeout: deadline}), t.Context()
	defer c.Close()
	is(t, c.FTCreate(ctx, "books", &redis.FTCreateOptions{OnHash: true, Prefix: []any{"book:"}},
		&redis.FieldSchema{FieldName: "title", FieldType: redis.SearchFieldTypeText},
		&redis.FieldSchema{FieldName: "genre", As: "g", FieldType: redis.SearchFieldTypeTag, Separator: ";"},
		&redis.FieldSchema{FieldName: "year", FieldType: redis.SearchFieldTypeNumeric, Sortable: true},
		&redis.FieldSchema{FieldName: "v", FieldType: redis.SearchFieldTypeVector, VectorArgs: &redis.FTVectorArgs{
			HNSWOptions: &redis.FTHNSWOptions{Type: "FLOAT32", Dim: 2, DistanceMetric: "L2", MaxEdgesPerNode: 8},
		}}), "OK")
	for i, title := range []string{"running waters", "the long run", "still life"} {
		must(t, c.HSet(ctx, "book:"+strconv.Itoa(i), "title", title, "genre", "a;b", "year", 2000+i,
			"v", floats(float32(i), 0)).Err())
	}
	s.Kill()
	s.Launch(t)
	if n := s.Client(t).Do("DBSIZE"); n != int64(3) {
		testenv.Lost(t, "%v of 3 keys are back", n)
	}
	for _, protocol := range []int{2, 3} {
		c := redis.NewClient(&redis.Options{Addr: s.Addr, Protocol: protocol, ReadTimeout: deadline})
		defer c.Close()
		found, err := c.FTSearchWithArgs(ctx, "books", "run @g:{b}", &redis.FTSearchOptions{
			SortBy: []redis.FTSearchSortBy{{FieldName: "year", Desc: true}}, Limit: 1, Timeout: 30_000,
			Return: []redis.FTSearchReturn{{FieldName: "year", As: "y"}},
		}).Result()
		if err != nil || found.Total != 2 || len(found.Docs) != 1 || found.Docs[0].Fields["y"] != "2001" {
			t.Errorf("RESP%d, a filter: %+v, %v", protocol, found, err)
		}
		found, err = c.FTSearchWithArgs(ctx, "books", "*=>[KNN 2 @v $q AS d]", &redis.FTSearchOptions{
			Params: map[string]any{"q": floats(3, 0)}, SortBy: []redis.FTSearchSortBy{{FieldName: "d", Asc: true}},
		}).Result()
		if err != nil || len(found.Docs) != 2 || found.Docs[0].ID != "book:2" || found.Docs[1].Fields["d"] != "4" {
			t.Errorf("RESP%d, neighbours: %+v, %v", protocol, found, err)
		}
		info, err := c.FTInfo(ctx, "books").Result()
		if err != nil || info.IndexName != "books" || info.NumDocs != 3 || len(info.Attributes) != 4 {
			t.Errorf("RESP%d, FT.INFO: %+v, %v", protocol, info, err)
		}
		if names, err := c.FT_List(ctx).Result(); err != nil || !slices.Equal(names, []string{"books"}) {
			t.Errorf("RESP%d, FT._LIST: %v, %v", protocol, names, err)
		}
	}
	c = redis.NewClient(&redis.Options{Addr: s.Addr, ReadTimeout: deadline})
	defer c.Close()
	is(t, c.FTDropIndex(ctx, "books"), "OK")
	if modules := fmt.Sprint(s.Client(t).Do("MODULE", "LIST")); !strings.Contains(modules, "name search ver 66049") {
		t.Errorf("libraries look for the module in %s", modules)
	}
}

// searchCluster has three shards, the first with a replica, and documents whose number is also their vector.
type searchCluster struct {
	testenv.Cluster
	t *testing.T
}

const clusterDocuments = 60

func (c searchCluster) want(n *testenv.Node, want, command string, more ...any) {
	c.t.Helper()
	if got := fmt.Sprint(n.Do(c.t, append(fieldsOf(command), more...)...)); !strings.Contains(got, want) {
		c.t.Fatalf("%s: got %s, want %s", command, got, want)
	}
}

// answersAll checks that each of nodes returns results from every shard.
func (c searchCluster) answersAll(nodes ...*testenv.Node) {
	c.t.Helper()
	for _, n := range nodes {
		c.want(n, "[60 d:57 d:56 d:55]", "FT.SEARCH idx * NOCONTENT SORTBY n DESC LIMIT 2 3")
		c.want(n, "[30 d:1 [n 1] d:11 [n 11]]", "FT.SEARCH idx @odd:{true} RETURN 1 n SORTBY name LIMIT 0 2")
		c.want(n, "[3 d:20 [d 0.0625] d:21 [d 0.5625] d:19 [d 1.5625]]", "FT.SEARCH idx",
			"*=>[KNN 3 @v $q AS d]", "RETURN", 1, "d", "PARAMS", 2, "q", floats(20.25))
		c.want(n, "[3 d:22 d:20 d:18]", "FT.SEARCH idx",
			"@odd:{false}=>[KNN 3 @v $q]", "NOCONTENT", "SORTBY", "n", "DESC", "PARAMS", 2, "q", floats(20.25))
	}
}

const createInCluster = "FT.CREATE idx PREFIX 1 d: SCHEMA n NUMERIC odd TAG name TAG " +
	"v VECTOR HNSW 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2"

func startSearchCluster(t *testing.T) searchCluster {
	t.Helper()
	c := searchCluster{testenv.StartCluster(t, 3, slices.Repeat([]testenv.Program{testenv.Ours}, 4), searchOptions...), t}
	c.want(c.Cluster[1], "OK", createInCluster)
	client := redis.NewClusterClient(&redis.ClusterOptions{Addrs: c.Addrs(), ReadTimeout: deadline})
	defer client.Close()
	for i := range clusterDocuments {
		key := "d:" + strconv.Itoa(i)
		odd := strconv.FormatBool(i%2 == 1)
		must(t, client.HSet(t.Context(), key, "n", i, "odd", odd, "name", key, "v", floats(float32(i))).Err())
	}
	testenv.SamePlace(t, c.Cluster[0].Client(t), c.Cluster[3].Client(t))
	return c
}

var searchOptions = []string{"--loadmodule", "search"}

// TestSearchInCluster: every node answers for all shards, also after a failover. A missing shard is an error.
func TestSearchInCluster(t *testing.T) {
	t.Parallel()
	c := startSearchCluster(t)
	first := c.Cluster[0]
	second := c.Cluster[1]
	third := c.Cluster[2]
	replica := c.Cluster[3]
	c.answersAll(c.Cluster...)
	c.want(third, "already exists", createInCluster)
	c.want(third, "num_docs 60", "FT.INFO idx PRIMARY")
	c.want(third, "state ready", "FT.INFO idx CLUSTER")
	c.want(third, "not supported in CME mode", "EVAL", "return redis.call('FT.SEARCH', 'idx', '*')", 0)

	c.want(third, "attribute n user_indexed_memory 480 num_records 60", "FT.INFO idx PRIMARY")
	c.want(third, "OK", "EVAL", `redis.call('FT.CREATE', 'brief', 'SCHEMA', 'x', 'TAG')
		redis.call('FT.DROPINDEX', 'brief')
		redis.call('FT.INFO', 'idx', 'CLUSTER')
		return redis.call('FT.CREATE', 'brief', 'SCHEMA', 'n', 'NUMERIC')`, 0)
	c.want(third, "[60]", "FT.SEARCH brief @n:[0,inf] LIMIT 0 0")
	c.want(third, "OK", "FT.DROPINDEX brief")

	replica.Order(t, "FAILOVER")
	testenv.Eventually(t, deadline, "the replica has taken over", func() bool {
		return testenv.Info(t, replica.Client(t), "role") == "master"
	})
	c.answersAll(second, replica) // The queries wait until the shards agree on the topology.
	c.Settle(t)
	c.answersAll(first)

	lost := third.Do(t, "DBSIZE").(int64)
	third.Kill()
	c.want(second, "CLUSTERDOWN No result from the node "+third.Addr, "FT.SEARCH idx *")
	c.want(second, fmt.Sprintf("[%d]", clusterDocuments-lost), "FT.SEARCH idx * LIMIT 0 0 SOMESHARDS")
	c.want(second, "on some shards only", "FT.CREATE late SCHEMA n NUMERIC")
	third.Restart(t, testenv.Ours)
	c.Settle(t)
	// The restarted node lost idx along with its data, and missed the creation of late.
	c.await(third, "[idx late]", "FT._LIST")
	c.want(second, "already exists", "FT.CREATE late SCHEMA n NUMERIC")
	c.want(third, "OK", "FT.DROPINDEX idx")
	c.want(second, "[late]", "FT._LIST")
}

// TestEmptyPrimaryGivesWayDespiteItsIndexes lets the other shards send their definitions to a restarted primary before
// its replica notices the restart.
func TestEmptyPrimaryGivesWayDespiteItsIndexes(t *testing.T) {
	t.Parallel()
	c := startSearchCluster(t)
	primary, replica := c.Cluster[0], c.Cluster[3]
	replica.Signal(syscall.SIGSTOP)
	primary.Kill()
	primary.Restart(t, testenv.Ours)
	c.await(primary, "[idx]", "FT._LIST")
	c.want(primary, "OK", "SAVE")
	replica.Signal(syscall.SIGCONT)
	c.await(c.Cluster[1], fmt.Sprintf("[%d]", clusterDocuments), "FT.SEARCH idx * LIMIT 0 0")
}

// await is like want, but polls, for state that the nodes converge on in the background.
func (c searchCluster) await(n *testenv.Node, want, command string) {
	c.t.Helper()
	testenv.Holds(c.t, command, want, func() any { return n.Do(c.t, fieldsOf(command)...) })
}

func fieldsOf(command string) (args []any) {
	for word := range strings.FieldsSeq(command) {
		args = append(args, word)
	}
	return args
}

// TestSearchDefinitionsConverge checks that every kind of index change reaches all shards, including a shard that was
// down. That shard's old file must undo none of the changes, even though the only node that knows of them has since
// been promoted and restarted.
func TestSearchDefinitionsConverge(t *testing.T) {
	t.Parallel()
	c := startSearchCluster(t)
	first := c.Cluster[0]
	second := c.Cluster[1]
	third := c.Cluster[2]
	replica := c.Cluster[3]
	for _, command := range []string{
		"FT.CREATE dropped SCHEMA n NUMERIC", "FT.CREATE again PREFIX 1 x: SCHEMA n NUMERIC",
		"FT.ALIASADD moved dropped", "FT.ALIASADD deleted idx", "FT.ALIASADD orphan dropped",
		"FT.ALTER deleted SCHEMA ADD n AS digits TAG",
	} {
		c.want(first, "OK", command)
	}
	c.want(second, "[1 d:7]", "FT.SEARCH deleted @digits:{7} NOCONTENT")
	for _, n := range []*testenv.Node{second, third} {
		c.want(n, "OK", "SAVE")
		n.Kill()
	}
	c.want(first, "No result from the node", "FT.DROPINDEX idx DD")
	for _, command := range []string{
		"FT.ALIASUPDATE moved idx", "FT.ALIASDEL deleted", "FT.DROPINDEX dropped", "FT.DROPINDEX again",
		"FT.CREATE again PREFIX 1 d: SCHEMA n NUMERIC", "FT.ALTER idx SCHEMA ADD n AS later TAG",
	} {
		c.want(first, "on some shards only", command)
	}
	testenv.SamePlace(t, first.Client(t), replica.Client(t))
	first.Kill()
	replica.Order(t, "FAILOVER", "TAKEOVER")
	replica.Order(t, "SAVECONFIG")
	c.want(replica, "OK", "SAVE")
	replica.Kill()
	for _, n := range []*testenv.Node{second, third, replica, first} {
		n.Restart(t, testenv.Ours)
	}
	c.Settle(t)
	for _, n := range c.Cluster {
		c.await(n, "[1 d:7]", "FT.SEARCH moved @later:{7} NOCONTENT")
		c.await(n, "[60]", "FT.SEARCH again * LIMIT 0 0")
		c.want(n, "[again idx]", "FT._LIST")
		c.want(n, "not found", "FT.SEARCH deleted *")
		c.want(n, "not found", "FT.SEARCH orphan *")
	}

	c.want(second, "cannot delete the keys", "EVAL", "return redis.call('FT.DROPINDEX', 'idx', 'DD')", 0)
	c.want(second, "OK", "FT.DROPINDEX moved DD")
	for _, n := range c.Cluster {
		c.await(n, "0", "DBSIZE")
		c.await(n, "[again]", "FT._LIST")
	}
}

// TestSearchChangesOnlyPermittedIndexes checks that a user cannot drop or replace an index over keys that its ACL
// forbids, not even by naming the index to a shard that has never heard of it.
func TestSearchChangesOnlyPermittedIndexes(t *testing.T) {
	t.Parallel()
	c := searchCluster{testenv.StartCluster(t, 2, []testenv.Program{testenv.Ours, testenv.Ours}, searchOptions...), t}
	ignorant, keeper := c.Cluster[0], c.Cluster[1]
	c.want(keeper, "OK", "FT.CREATE idx PREFIX 1 secret: SCHEMA n NUMERIC")
	c.want(keeper, "OK", "SAVE")
	keeper.Kill()
	ignorant.Kill()
	ignorant.Restart(t, testenv.Ours)
	c.want(ignorant, "OK", "ACL SETUSER tenant on nopass ~mine:* +@search")
	tenant := ignorant.Client(t)
	tenant.Do("AUTH", "tenant", "any")
	const create = "FT.CREATE idx PREFIX 1 mine: SCHEMA n NUMERIC"
	testenv.Eventually(t, deadline, "the node takes writes", func() bool {
		return strings.Contains(fmt.Sprint(tenant.Do(fieldsOf(create)...)), "on some shards only")
	})
	tenant.Do("FT.DROPINDEX", "idx")
	tenant.Do(fieldsOf(create)...)
	keeper.Restart(t, testenv.Ours)
	c.Settle(t)
	if got := fmt.Sprint(tenant.Do("FT.DROPINDEX", "idx")); !strings.Contains(got, "permission") {
		t.Errorf("the drop replies %s", got)
	}
	for _, n := range c.Cluster {
		c.want(n, "prefixes [secret:]", "FT.INFO idx")
	}
}

// TestSearchInSecuredCluster checks that shards query each other over TLS, with requirepass or as primaryuser.
func TestSearchInSecuredCluster(t *testing.T) {
	t.Parallel()
	a, err := testenv.NewAuthority(t.TempDir())
	must(t, err)
	_, err = a.Issue("node", testenv.Identity{})
	must(t, err)
	var nodes testenv.Cluster
	for i := range 2 {
		port, err := testenv.FreePort()
		must(t, err)
		n := testenv.Ours.StartNode(t, append([]string{"--tls-cluster", "yes", "--tls-port", port, "--tls-ca-cert-file",
			a.CAFile(), "--tls-cert-file", a.CertFile("node"), "--tls-key-file", a.KeyFile("node")}, searchOptions...)...)
		n.Order(t, "SET-CONFIG-EPOCH", i+1)
		n.Order(t, "ADDSLOTSRANGE", i*8192, i*8192+8191)
		nodes = append(nodes, n)
	}
	nodes[0].Meet(t, nodes[1])
	nodes.Settle(t)
	asker, asked := nodes[0].Client(t), nodes[1].Client(t)
	want := func(c *testenv.Client, want string, commands ...string) {
		t.Helper()
		var got any
		for _, command := range commands {
			got = c.Do(fieldsOf(command)...)
		}
		if !strings.Contains(fmt.Sprint(got), want) {
			t.Fatalf("%s: got %v, want %s", commands, got, want)
		}
	}
	const query, found = "FT.SEARCH idx * NOCONTENT", "[1 a]"
	want(asked, "OK", "HSET a n 1", "CONFIG SET port 0 requirepass secret") // only TLS is left
	want(asker, "NOAUTH", "FT.CREATE idx SCHEMA n NUMERIC")
	want(asker, found, "CONFIG SET requirepass secret", "FT.CREATE idx SCHEMA n NUMERIC", query)

	// Change requirepass too, so that the shards' background connections cannot log in again with the old password.
	want(asked, "OK", "ACL SETUSER shards on >other +@search +select ~*", "CONFIG SET requirepass changed")
	asked.Do("CLIENT", "KILL", "USER", "default")
	want(asker, "WRONGPASS", "CONFIG SET primaryuser shards primaryauth wrong", query)
	want(asker, found, "CONFIG SET primaryauth other", query)
	want(asker, "num_docs 1", "FT.INFO idx PRIMARY")
	want(asked, "OK", "ACL SETUSER shards -@search")
	want(asker, "NOPERM", query)
	want(asked, "OK", "ACL SETUSER shards +@search")
	want(asker, "permission to access the key prefix", "ACL SETUSER narrow on nopass +@all ~b*", "AUTH narrow x", query)
	want(asker, "OK", "AUTH default secret", "FT.DROPINDEX idx")
	want(asked, "[]", "FT._LIST")
}

// TestSearchThroughResharding checks that a new node's index definitions are replaced by the cluster's, and that a key
// is found exactly once at every stage of its slot's move.
func TestSearchThroughResharding(t *testing.T) {
	t.Parallel()
	c := startSearchCluster(t)
	fresh := testenv.Ours.StartNode(t, searchOptions...)
	c.want(fresh, "OK", "FT.CREATE idx SCHEMA former TAG")
	c.want(fresh, "OK", "FT.CREATE leftover SCHEMA former TAG")
	for _, n := range c.Cluster {
		fresh.Meet(t, n)
	}
	c.Cluster = append(c.Cluster, fresh)
	c.Settle(t)
	testenv.Eventually(t, deadline, "the new node has the index", func() bool {
		return fmt.Sprint(fresh.Do(t, "FT._LIST")) == "[idx]"
	})
	const key = "d:20"
	source := c.Owner(t, key)
	slot := source.Do(t, "CLUSTER", "KEYSLOT", key)
	fresh.Order(t, "SETSLOT", slot, "IMPORTING", source.ID)
	source.Order(t, "SETSLOT", slot, "MIGRATING", fresh.ID)
	c.want(source, "OK", "MIGRATE "+strings.Replace(fresh.Addr, ":", " ", 1)+" "+key+" 0 30000")
	c.answersAll(source, fresh)
	fresh.Order(t, "SETSLOT", slot, "NODE", fresh.ID)
	source.Order(t, "SETSLOT", slot, "NODE", fresh.ID)
	c.answersAll(source, fresh)

	fresh.Order(t, "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", source.ID)
	testenv.Eventually(t, deadline, "the slot is back", func() bool { return source.Do(t, "EXISTS", key) == int64(1) })
	c.answersAll(source) // Ask only source, because fresh has lost its last slot and becomes a replica.

	source.Order(t, "FLUSHSLOT", slot)
	c.want(source, "[59]", "FT.SEARCH idx * LIMIT 0 0")
	c.want(source, "OK", "FLUSHALL")
	c.want(source, "[idx]", "FT._LIST")
	c.want(source, "[0]", "FT.SEARCH idx * LOCALONLY")
}
