package server_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"valkey/frontend/resp"
	"valkey/testenv"
)

// startSearch starts a server with the module, and returns its socket and a client.
func startSearch(t *testing.T, args ...string) (string, *testenv.Client) {
	t.Helper()
	socket := start(t, append(args, "--loadmodule", "search", "--enable-debug-command", "yes")...)
	return socket, testenv.Connect(t, socket)
}

// fillHashes writes hashes with a number and a tag.
func fillHashes(c *testenv.Client, n int) {
	var commands [][]any
	for i := range n {
		commands = append(commands, []any{"HSET", "d:" + strconv.Itoa(i), "n", i, "t", "tag" + strconv.Itoa(i)})
	}
	for some := range slices.Chunk(commands, 1000) {
		c.Pipeline(some...)
	}
}

func indexInfo(c *testenv.Client, name string) any {
	reply, _ := c.Do("FT.INFO", "idx").([]any)
	return reply[slices.Index(reply, any(testenv.Simple(name)))+1]
}

func wantReply(t *testing.T, got any, want string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(got), want) {
		t.Fatalf("got %v, want %q", got, want)
	}
}

func infoNumber(t *testing.T, c *testenv.Client, field string) int {
	t.Helper()
	n, err := strconv.Atoi(testenv.Info(t, c, field))
	if err != nil {
		t.Fatal(field, err)
	}
	return n
}

var (
	createIndex = words("FT.CREATE idx PREFIX 1 d: SCHEMA n NUMERIC t TAG")
	countAll    = words("FT.SEARCH idx @n:[-inf,inf] LIMIT 0 0")
)

// TestSearchDuringBackfill: a query waits for the backfill, or says that it cannot.
func TestSearchDuringBackfill(t *testing.T) {
	const keys = 12_000
	_, c := startSearch(t)
	fillHashes(c, keys)
	wantReply(t, c.Pipeline(createIndex, countAll), fmt.Sprintf("[OK [%d]]", keys))

	c.Do("FT.DROPINDEX", "idx")
	got := c.Pipeline([]any{"MULTI"}, createIndex, countAll, []any{"FT.INFO", "idx"}, []any{"EXEC"})
	wantReply(t, got, "Index 'idx' is incomplete: its backfill is at 0% and a transaction or script cannot wait")
	wantReply(t, got, "backfill_in_progress 1 backfill_complete_percent 0.000000")

	c.Do("FT.DROPINDEX", "idx")
	c.Pipeline([]any{"MULTI"}, createIndex, words("CONFIG SET maxmemory 1"), []any{"EXEC"})
	wantReply(t, c.Do(countAll...), "OOM command not allowed")
	wantReply(t, indexInfo(c, "state"), "backfill_paused_by_oom")
	c.Do("CONFIG", "SET", "maxmemory", 0)
	testenv.Eventually(t, time.Minute, "the backfill ends", func() bool {
		return indexInfo(c, "state") == testenv.Simple("ready")
	})
	wantReply(t, c.Do(countAll...), fmt.Sprintf("[%d]", keys))
}

// TestSearchMemoryCounts: an index is part of used_memory, shrinks with its keys and stops counting when it is dropped.
func TestSearchMemoryCounts(t *testing.T) {
	const keys, leastBytes = 5000, 100
	_, c := startSearch(t)
	fillHashes(c, keys)
	before := infoNumber(t, c, "used_memory")
	c.Pipeline(createIndex, countAll)
	testenv.Eventually(t, time.Minute, "the index is counted", func() bool {
		return infoNumber(t, c, "used_memory") > before+keys*leastBytes
	})
	full := infoNumber(t, c, "search_used_memory_bytes")
	c.Do("EVAL", "for i = 0, ARGV[1] do redis.call('DEL', 'd:' .. i) end", 0, keys)
	testenv.Eventually(t, time.Minute, "the index shrinks", func() bool {
		return infoNumber(t, c, "search_used_memory_bytes") < full/2
	})
	wantReply(t, c.Pipeline(words("FT.DROPINDEX idx"), words("INFO search")), "search_used_memory_bytes:0\r")
}

// TestSearchEvictsOnlyTheExcess: the index memory that an evicted key frees counts at once, also in an HNSW graph.
func TestSearchEvictsOnlyTheExcess(t *testing.T) {
	const keys = 4000
	for _, field := range []string{
		"t TAG", "t TEXT", "n NUMERIC", "v VECTOR HNSW 8 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2 EF_CONSTRUCTION 16",
	} {
		_, c := startSearch(t, "--maxmemory-policy", "allkeys-random", "--maxmemory-eviction-tenacity", "100")
		c.Do(words("FT.CREATE idx SCHEMA " + field)...)
		var commands [][]any
		for i := range keys {
			commands = append(commands,
				[]any{"HSET", "d:" + strconv.Itoa(i), "n", i, "t", "tag" + strconv.Itoa(i), "v", blob([]float32{float32(i), 1})})
		}
		for some := range slices.Chunk(commands, 100) {
			c.Pipeline(some...)
		}
		testenv.Eventually(t, time.Minute, "the index is built", func() bool {
			return indexInfo(c, "mutation_queue_size") == "0"
		})
		c.Do("FT.SEARCH", "idx", "*", "LIMIT", 0, 0)
		const freed = keys * 100 // more than the keys take without their index
		c.Do("CONFIG", "SET", "maxmemory", infoNumber(t, c, "used_memory")-freed)
		left := c.Do("DBSIZE").(int64)
		// With a numeric index, 35 % of the keys survive eviction, or 30 % if the index's worker reports meanwhile that its
		// arrays did not shrink.
		if left == keys || left < keys/5 {
			t.Errorf("%s: %d of %d keys are left", field, left, keys)
		}
	}
}

// TestSearchSharesTheBackfill: indexes share one backfill scan, and each gets all of its keys, however far the scan is
// when the index is created.
func TestSearchSharesTheBackfill(t *testing.T) {
	const keys, indexes = 5000, 9
	_, c := startSearch(t)
	fillHashes(c, keys)
	c.Do(words("FT.CREATE skipping SKIPINITIALSCAN SCHEMA n NUMERIC")...)
	for i := 1; i <= indexes; i++ {
		c.Pipeline(words(fmt.Sprintf("FT.CREATE i%d PREFIX 2 d:%d d:%d0 SCHEMA n NUMERIC", i, i, i)),
			words("FT.CREATE brief SCHEMA t TAG"))
		c.Do("FT.DROPINDEX", "brief")
	}
	for i := 1; i <= indexes; i++ {
		want := len(c.Do("KEYS", fmt.Sprintf("d:%d*", i)).([]any))
		wantReply(t, c.Do("FT.SEARCH", "i"+strconv.Itoa(i), "*", "LIMIT", 0, 0), fmt.Sprintf("[%d]", want))
	}
	wantReply(t, c.Do("FT.SEARCH", "skipping", "*"), "[0]")
}

// TestSearchBesideWriters: while others write, drop and hang up, each client reads its own writes, also in transactions
// and scripts, and no reply shows a document that contradicts its query.
func TestSearchBesideWriters(t *testing.T) {
	const clients, rounds, keys = 4, 150, 200
	socket, c := startSearch(t, "--io-threads", "2")
	c.Do(slices.Concat(createIndex, words("v VECTOR HNSW 6 TYPE FLOAT32 DIM 4 DISTANCE_METRIC L2"))...)
	var all sync.WaitGroup
	for id := range clients {
		own, m := testenv.Connect(t, socket), model{rand.New(rand.NewPCG(uint64(id), 1))}
		all.Go(func() {
			for round := range rounds {
				var commands [][]any
				for range 20 {
					key := "d:" + strconv.Itoa(m.IntN(keys))
					commands = append(commands,
						[]any{"HSET", key, "n", m.IntN(2), "v", blob(m.vector())}, []any{"DEL", key + "0"})
				}
				tag := fmt.Sprintf("c%dr%d", id, round)
				write, read := []any{"HSET", fmt.Sprint("d:own", id), "t", tag}, words("FT.SEARCH idx @t:{"+tag+"} NOCONTENT")
				switch round % 3 {
				case 0:
					commands = append(commands, write, read)
				case 1:
					commands = append(commands, []any{"MULTI"}, write, read, []any{"EXEC"})
				default:
					commands = append(commands, write, append([]any{"EVAL", "return redis.call(unpack(ARGV))", 0}, read...))
				}
				nearest := []any{"FT.SEARCH", "idx", "@n:[1,1]=>[KNN 50 @v $v]", "RETURN", 1, "n", "PARAMS", 2, "v"}
				got := own.Pipeline(append(commands,
					words("FT.SEARCH idx @n:[1,1] RETURN 1 n LIMIT 0 1000"), append(nearest, blob(m.vector())))...)
				mine, others := fmt.Sprint(got[len(got)-3]), fmt.Sprint(got[len(got)-2:])
				if !strings.Contains(mine, fmt.Sprintf("[1 d:own%d]", id)) {
					t.Errorf("round %d: a client's own write gave %s", round, mine)
				}
				if strings.Count(others, "[n 1]") != strings.Count(others, "d:") || !strings.HasPrefix(others, "[[") {
					t.Errorf("round %d: a query for the number 1 gave %s", round, others)
				}
			}
		})
	}
	for range rounds / 5 {
		c.Do(words("FT.CREATE brief SCHEMA n NUMERIC")...)
		leaver := testenv.Connect(t, socket)
		if err := leaver.Send(testenv.AppendCommand(nil, "FT.SEARCH", "brief", "*")); err != nil {
			t.Error(err)
		}
		leaver.Close()
		c.Do("FT.DROPINDEX", "brief")
	}
	all.Wait()
}

// TestSearchKeepsPace: writers that outrun the index wait for it, and all of their writes arrive.
func TestSearchKeepsPace(t *testing.T) {
	const keys = 20_000
	_, c := startSearch(t)
	c.Do(createIndex...)
	got := c.Pipeline([]any{"EVAL", "for i = 1, ARGV[1] do redis.call('HSET', 'd:' .. i, 'n', i) end", 0, keys},
		words("SET other 1"), words("INFO search"), words("HSET d:0 n 0"), words("INFO search"), countAll)
	backlog := func(info any) (n int) {
		_, rest, _ := strings.Cut(fmt.Sprint(info), "search_writer_queue_size:")
		_, _ = fmt.Sscan(rest, &n)
		return n
	}
	if after := backlog(got[4]); after > 1<<14+1 {
		t.Errorf("a write has passed a backlog of %d keys, which was %d before", after, backlog(got[2]))
	}
	wantReply(t, got[5], fmt.Sprintf("[%d]", keys+1))
}

// TestSearchIsCountedOnce: a query runs twice in the engine, but counts as one command, and its wait does not count as
// execution time.
func TestSearchIsCountedOnce(t *testing.T) {
	_, c := startSearch(t)
	c.Pipeline(createIndex, countAll, words("FT.SEARCH idx @n:{a}"))
	stats := c.Do("INFO", "commandstats", "search")
	wantReply(t, stats, ":calls=2,")
	wantReply(t, stats, "search_successful_requests_count:1\r")
}

// TestSearchDistancesAreExact: replies have exact distances, although an HNSW graph rounds long vectors.
func TestSearchDistancesAreExact(t *testing.T) {
	const keys, dim = 200, 512
	_, c := startSearch(t)
	random := rand.New(rand.NewPCG(1, 2))
	draw := func() string {
		v := make([]float32, dim)
		for i := range v {
			v[i] = float32(random.NormFloat64())
		}
		return blob(v)
	}
	for i := range keys {
		c.Do("HSET", fmt.Sprint("d:", i), "v", draw(), "t", "x")
	}
	for _, metric := range []string{"L2", "IP", "COSINE"} {
		query := draw()
		var replies []string
		for _, algorithm := range []string{"FLAT", "HNSW"} {
			c.Do(words(fmt.Sprintf("FT.CREATE idx SCHEMA t TAG v VECTOR %s 6 TYPE FLOAT32 DIM %d DISTANCE_METRIC %s",
				algorithm, dim, metric))...)
			c.Do("FT.SEARCH", "idx", "*", "LIMIT", 0, 0)
			testenv.Eventually(t, time.Minute, "the graph is built", func() bool {
				return indexInfo(c, "mutation_queue_size") == "0"
			})
			replies = append(replies, fmt.Sprint(c.Do("FT.SEARCH", "idx", "@t:{x}=>[KNN 5 @v $q EF_RUNTIME 200 AS d]",
				"RETURN", 1, "d", "PARAMS", 2, "q", query)))
			c.Do("FT.DROPINDEX", "idx")
		}
		if replies[0] != replies[1] || !strings.HasPrefix(replies[0], "[5 d:") {
			t.Errorf("%s: FLAT gives %s, HNSW %s", metric, replies[0], replies[1])
		}
	}
	wantReply(t, c.Do("INFO", "search"), "search_prefiltering_requests_count:6\r")
}

func TestSearchInScriptsObeysACL(t *testing.T) {
	_, c := startSearch(t)
	c.Pipeline(createIndex, words("ACL SETUSER u on nopass +@all ~other:*"), words("AUTH u any"))
	wantReply(t, c.Do("EVAL", "return redis.call('FT.SEARCH', 'idx', '*')", 0), "permission to access the key prefix")
}

// TestSearchDefinitionsInFiles: an RDB file has index definitions only while there are indexes, and also loads without
// the module.
func TestSearchDefinitionsInFiles(t *testing.T) {
	dir := t.TempDir()
	_, c := startSearch(t, "--dir", dir)
	saved := func() []byte {
		c.Do("SAVE")
		file, err := os.ReadFile(filepath.Join(dir, "dump.rdb"))
		if err != nil {
			t.Fatal(err)
		}
		return file
	}
	c.Pipeline(createIndex, words("HSET d:1 n 1"))
	if !bytes.Contains(saved(), []byte("search-indexes")) {
		t.Error("the file has no definition")
	}
	log := filepath.Join(dir, "plain.log")
	plain := testenv.Connect(t, start(t, "--dir", dir, "--logfile", log))
	wantReply(t, plain.Do("HGET", "d:1", "n"), "1")
	said, _ := os.ReadFile(log)
	wantReply(t, string(said), "add the line 'loadmodule search'")

	c.Do("FT.DROPINDEX", "idx")
	if bytes.Contains(saved(), []byte("search-indexes")) {
		t.Error("the file still has a field for indexes")
	}
}

// TestSearchDefinitionsAsStored loads index definitions from the oldest format of the AUX field search-indexes. They
// must load even if they exceed a limit that has been lowered since the save.
func TestSearchDefinitionsAsStored(t *testing.T) {
	const stored = "*2\r\n$6\r\nSELECT\r\n$1\r\n1\r\n" +
		"*7\r\n$9\r\nFT.CREATE\r\n$3\r\nidx\r\n$6\r\nSCHEMA\r\n$1\r\nn\r\n$7\r\nNUMERIC\r\n$1\r\nt\r\n$3\r\nTAG\r\n"
	file := slices.Concat([]byte("VALKEY080\xfa\x0esearch-indexes\x40"), []byte{byte(len(stored))}, []byte(stored),
		[]byte("\xfe\x01\x04\x01k\x01\x01n\x017\xff\x00\x00\x00\x00\x00\x00\x00\x00"))
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "dump.rdb"), file, 0o644); err != nil {
		t.Fatal(err)
	}
	_, c := startSearch(t, "--dir", dir, "--search.max-attributes", "1")
	wantReply(t, c.Pipeline(words("SELECT 1"), words("FT.SEARCH idx @n:[7,7]")), "[OK [1 k [n 7]]]")
}

// TestSearchVersionsAsStored checks that a cluster node loads the change times, tombstones and word lists that follow
// the index definitions in the AUX field search-indexes.
func TestSearchVersionsAsStored(t *testing.T) {
	var stored []byte
	for _, command := range [][]string{
		{"SELECT", "0"}, {"FT.CREATE", "idx", "SCHEMA", "n", "NUMERIC"},
		{"SELECT", "0"}, {"FT.ALIASUPDATE", "a", "idx"}, {"FT._SHARD", "DROP", "\x00stamp 5 false alias a"},
		{"FT._SHARD", "DROP", "\x00stamp 6 true alias b c"}, {"FT._SHARD", "LIST", "dictionary", "d", "word"},
	} {
		stored = resp.AppendCommand(stored, command...)
	}
	length := []byte{0x40 | byte(len(stored)>>8), byte(len(stored))}
	file := slices.Concat([]byte("VALKEY080\xfa\x0esearch-indexes"), length,
		stored, []byte("\xff\x00\x00\x00\x00\x00\x00\x00\x00"))
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "dump.rdb"), file, 0o644); err != nil {
		t.Fatal(err)
	}
	bus, err := testenv.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	_, c := startSearch(t, "--dir", dir, "--cluster-enabled", "yes", "--cluster-port", bus)
	wantReply(t, c.Do("FT._SHARD", "VERSIONS", ""),
		" d dictionary 0 1 word idx 58115411517fdc3d3c996794945f3f6f 0 4 idx SCHEMA n NUMERIC"+
			" a alias 5 1 idx b c alias 6 0]")
}

// TestSearchOnReplicaIgnoresItsLimits: a replica takes its primary's definitions, whatever its users and limits.
func TestSearchOnReplicaIgnoresItsLimits(t *testing.T) {
	primary := startSearchNode(t)
	replica := startSearchNode(t, "--search.max-attributes", "1")
	replica.must(words("ACL SETUSER default resetkeys")...)
	replica.follow(primary)
	primary.must(createIndex...)
	testenv.SamePlace(t, primary.Client, replica.Client)
	wantReply(t, replica.Do("FT._LIST"), "[idx]")
	wantReply(t, replica.Do("FT.DROPINDEX", "idx"), "READONLY")
	primary.must("FT.DROPINDEX", "idx")
	testenv.SamePlace(t, primary.Client, replica.Client)
	wantReply(t, replica.Do("FT._LIST"), "[]")
}

// TestSearchLeavesTheCoreAlone: expiry and WAIT work beside an index, on a primary and on its replica.
func TestSearchLeavesTheCoreAlone(t *testing.T) {
	primary, replica := startSearchNode(t), startSearchNode(t)
	replica.follow(primary)
	primary.must(createIndex...)
	primary.must(words("HSET d:1 n 1")...)
	primary.must(words("HSET d:2 n 2")...)
	wantReply(t, primary.Pipeline(words("PEXPIRE d:1 1"), countAll[:3], words("WAIT 1 0"))[2], "1")
	testenv.Eventually(t, time.Minute, "the key expires unread", func() bool { return replica.Do("DBSIZE") == int64(1) })
	wantReply(t, replica.Do(countAll...), "[1]")
}

// TestSearchServesWhileAGraphIsBuilt checks that while an HNSW graph is rebuilt after a load, writes and queries do not
// wait for it, and queries still find every document.
func TestSearchServesWhileAGraphIsBuilt(t *testing.T) {
	const keys = 5000
	_, c := startSearch(t, "--dir", t.TempDir())
	var commands [][]any
	m := model{rand.New(rand.NewPCG(1, 1))}
	for i := range keys {
		commands = append(commands, []any{"HSET", fmt.Sprint("d:", i), "v", strings.Repeat(blob(m.vector()), 32)})
	}
	for some := range slices.Chunk(commands, 100) {
		c.Pipeline(some...)
	}
	c.Do(words("FT.CREATE idx SCHEMA v VECTOR HNSW 10 TYPE FLOAT32 DIM 128 DISTANCE_METRIC L2 M 512 " +
		"EF_CONSTRUCTION 4096")...)
	far := strings.Repeat(blob([]float32{1e6}), 128)
	got := c.Pipeline(words("DEBUG RELOAD"), []any{"HSET", "d:far", "v", far},
		[]any{"FT.SEARCH", "idx", "*=>[KNN 10000 @v $q]", "NOCONTENT", "LIMIT", 0, 1, "PARAMS", 2, "q", far})
	wantReply(t, got, fmt.Sprintf("[OK 1 [%d d:far]]", keys+1))
	if indexInfo(c, "mutation_queue_size") == "0" {
		t.Error("the query has waited for the graph")
	}
}

func TestDroppingIsDangerousUnderRedisName(t *testing.T) {
	for name, want := range map[string]string{"search": "OK", "redisearch.so": "NOPERM"} {
		c := testenv.Connect(t, start(t, "--loadmodule", name))
		c.Do(createIndex...)
		c.Do(words("ACL SETUSER app on nopass ~* +@all -@dangerous")...)
		for _, line := range []string{
			"FT.DROPINDEX idx DD", "FT.DROP idx", "FT._DROPINDEXIFX idx DD", "FT._DROPIFX idx", "FT.TAGVALS idx t",
			"FT._SHARD DROP idx", "FT._SHARD PURGE idx x 0",
		} {
			got := fmt.Sprint(c.Do(words("ACL DRYRUN app " + line)...))
			if (got == "OK") != (want == "OK") {
				t.Errorf("under %s, %s: %s", name, line, got)
			}
		}
		c.Do("AUTH", "app", "any")
		wantReply(t, c.Do(words("FT.DROPINDEX idx DD")...), want)
	}
}

func TestCategoriesAllowNoMoreThanInRedis(t *testing.T) {
	const create = "FT.CREATE i SCHEMA t TAG"
	c := testenv.Connect(t, start(t, "--loadmodule", "redisearch.so", "--loadmodule", "rejson.so",
		"--loadmodule", "redisbloom.so"))
	for _, tt := range []struct {
		rules, call string
		allowed     bool
	}{
		{"+@write", create, false},
		{"+@write", "FT.ALIASUPDATE a i", false},
		{"+@write", "FT._SHARD CREATE i SCHEMA t TAG", false},
		{"+@write", "FT.DROPINDEX i", true},
		{"+@write", "JSON.SET k $ 1", true},
		{"+@read", "FT.INFO i", false},
		{"+@read", "FT.SEARCH i *", true},
		{"+@read", "FT.CURSOR READ i 1", true},
		{"+@read", "FT.DROPINDEX i", false},
		{"+@fast +@slow", create, false},
		{"+@fast +@slow", "JSON.SET k $ 1", false},
		{"+@fast +@slow", "BF.ADD k x", false},
		{"+@fast", "BF.CARD k", true},
		{"+@search", create, true},
		{"+@search db=1", create, false},
		{"+@all -@slow", "FT.DROPINDEX i", false},
		{"+@all -@write", create, false},
		{"+@all -@write +@write", create, true},
	} {
		wantReply(t, c.Do(words("ACL SETUSER app reset on ~* "+tt.rules)...), "OK")
		if got := fmt.Sprint(c.Do(words("ACL DRYRUN app " + tt.call)...)); (got == "OK") != tt.allowed {
			t.Errorf("%s, %s: %s", tt.rules, tt.call, got)
		}
	}
}

func TestAlterLeavesSkippedKeysOut(t *testing.T) {
	_, c := startSearch(t)
	for _, line := range []string{
		"HSET old n 1 t x", "FT.CREATE idx SKIPINITIALSCAN SCHEMA n NUMERIC", "HSET gone n 2", "HSET new n 3 t x",
		"DEL gone", "FT.ALTER idx SKIPINITIALSCAN SCHEMA ADD t TAG", "FT.ALTER idx SKIPINITIALSCAN SCHEMA ADD u TAG",
	} {
		c.Do(words(line)...)
	}
	wantReply(t, c.Do(words("FT.SEARCH idx @t:{x} NOCONTENT")...), "[1 new]")
	c.Pipeline(words("MULTI"), words("FT.ALTER idx SKIPINITIALSCAN SCHEMA ADD v TAG"), words("FT.DROPINDEX idx DD"),
		words("EXEC"))
	wantReply(t, c.Do("KEYS", "*"), "[old]")

	c.Do(words("FT.CREATE idx SKIPINITIALSCAN SCHEMA n NUMERIC")...)
	c.Do(words("FT.ALTER idx SKIPINITIALSCAN SCHEMA ADD t TAG")...)
	c.Do(words("FT.ALTER idx SCHEMA ADD u TAG")...)
	wantReply(t, c.Do(words("FT.SEARCH idx * NOCONTENT")...), "[1 old]")
}
