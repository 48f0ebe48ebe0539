package server_test

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"valkey/frontend/command"
	"valkey/server/commands/families"
	"valkey/testenv"
)

func wordsOf(line string) (all []any) {
	for word := range strings.FieldsSeq(line) {
		all = append(all, word)
	}
	return all
}

// parallelReads has a call of every command that may run in parallel. Each key exists in a small and a big version, and
// # stands for the size in its name.
var parallelReads = []string{
	"GET s#", "STRLEN s#", "MGET s# no", "GETRANGE s# 0 9", "SUBSTR s# 0 9", "BITCOUNT s#", "BITPOS s# 1", "GETBIT s# 1",
	"EXISTS s# no", "TOUCH s#", "TYPE s#", "TTL s#", "PTTL s#", "EXPIRETIME s#", "PEXPIRETIME s#",
	"HGET h# 1", "HMGET h# 1 no", "HSTRLEN h# 1", "HEXISTS h# 1", "HLEN h#", "HGETALL h#", "HKEYS h#", "HVALS h#",
	"HTTL h# FIELDS 1 1", "HPTTL h# FIELDS 1 1", "HEXPIRETIME h# FIELDS 1 1", "HPEXPIRETIME h# FIELDS 1 1",
	"LLEN l#", "LINDEX l# 2", "LRANGE l# 0 -1", "LPOS l# 2",
	"SMEMBERS m#", "SCARD m#", "SISMEMBER m# m1", "SMISMEMBER m# m1 no", "SINTERCARD 2 m# m#",
	"ZCARD z#", "ZSCORE z# 1", "ZMSCORE z# 1 no", "ZRANK z# 1", "ZREVRANK z# 1", "ZCOUNT z# 1 9", "ZLEXCOUNT z# - +",
	"ZRANGE z# 0 -1 WITHSCORES", "ZREVRANGE z# 0 9", "ZRANGEBYSCORE z# 1 9", "ZREVRANGEBYSCORE z# 9 1",
	"ZRANGEBYLEX z# - +", "ZREVRANGEBYLEX z# + -",
	"GEOPOS z# 1", "GEOHASH z# 1", "GEODIST z# 1 2", "GEOSEARCH z# FROMMEMBER 1 BYRADIUS 9 km ASC COUNT 3",
	"XLEN x#", "XRANGE x# - +", "XREVRANGE x# + - COUNT 5",
	"BF.EXISTS b# 1", "BF.MEXISTS b# 1 no", "BF.CARD b#", "BF.INFO b#",
	"JSON.GET j# $.a[*]", "JSON.MGET j# no $.a[0]", "JSON.ARRINDEX j# $.a 2", "JSON.ARRLEN j# $.a", "JSON.OBJLEN j#",
	"JSON.OBJKEYS j#", "JSON.STRLEN j# $.s", "JSON.TYPE j#", "JSON.RESP j#",
}

var parallelOptions = []string{
	"--io-threads", "4", "--loadmodule", "json", "--loadmodule", "bf",
	"--list-compress-depth", "1", "--list-max-listpack-size", "64",
	"--maxmemory-policy", "allkeys-lfu", "--lfu-log-factor", "0", "--lfu-decay-time", "0",
}

// fillForReads creates the keys that parallelReads uses, in a small and a large size, and returns those reads for both
// sizes.
func fillForReads(c *testenv.Client) (calls [][]any) {
	for _, size := range []int{3, 600} {
		lines := []string{`JSON.SET j# $ {"s":"text","a":[]}`}
		for i := 1; i <= size; i++ {
			for _, line := range []string{
				"APPEND s# @", "HSET h# @ v@", "RPUSH l# @", "SADD m# m@", "ZADD z# @ @", "XADD x# @-0 f v", "BF.ADD b# @",
				"JSON.ARRAPPEND j# $.a @",
			} {
				lines = append(lines, strings.ReplaceAll(line, "@", strconv.Itoa(i)))
			}
		}
		sized := func(lines []string) (all [][]any) {
			for _, line := range lines {
				all = append(all, wordsOf(strings.ReplaceAll(line, "#", strconv.Itoa(size))))
			}
			return all
		}
		c.Pipeline(sized(lines)...)
		calls = append(calls, sized(parallelReads)...)
	}
	return calls
}

func TestEveryParallelCommandIsTried(t *testing.T) {
	for _, cmd := range slices.Concat(families.AllModules().Commands()...) {
		tried := slices.ContainsFunc(parallelReads, func(call string) bool {
			return strings.EqualFold(strings.Fields(call)[0], cmd.Name)
		})
		if parallel := cmd.Flags.Has(command.Parallel); tried != parallel {
			t.Errorf("%s may run in parallel: %t; parallelReads has it: %t", cmd.Name, parallel, tried)
		}
	}
}

// TestReadsInParallel runs every parallel handler on four loops beside a writer, for the race detector. The replies
// must equal those from a transaction, which runs under the exclusive lock, and every statistic must be exact.
func TestReadsInParallel(t *testing.T) {
	const readers, rounds = 8, 10
	socket := start(t, parallelOptions...)
	admin := testenv.Connect(t, socket)
	calls := fillForReads(admin)
	admin.Do("ACL", "SETUSER", "limited", "on", "nopass", "+@all", "~[a-z]*")
	admin.Do("SET", "hot", "v")
	replies := admin.Pipeline(slices.Concat([][]any{{"MULTI"}}, calls, [][]any{{"EXEC"}})...)
	want, _ := replies[len(replies)-1].([]any)
	if i := slices.IndexFunc(want, func(r any) bool { _, failed := r.(testenv.Error); return failed }); i >= 0 {
		t.Fatalf("%v: %v", calls[i], want[i])
	}
	admin.Do("CONFIG", "RESETSTAT")

	var group sync.WaitGroup
	for n := range readers {
		c := testenv.Connect(t, socket)
		if n%2 == 0 {
			c.Do("AUTH", "limited", "")
		}
		group.Go(func() {
			for range rounds {
				if got := c.Pipeline(calls...); !reflect.DeepEqual(got, want) {
					t.Errorf("the replies differ from those of a transaction: %.300s", fmt.Sprint(got))
				}
				c.Do("STRLEN", "hot")
				own := "own" + strconv.Itoa(n)
				got := c.Pipeline([]any{"EXISTS", "hot"}, []any{"INCR", own}, []any{"LLEN", "l3"}, []any{"MGET", own})
				if !reflect.DeepEqual(got[3], []any{fmt.Sprint(got[1])}) {
					t.Errorf("a read has overtaken a write: %v", got)
				}
			}
		})
	}
	group.Wait()

	const fresh = 5 // the LFU counter of a new key
	if got := admin.Do("OBJECT", "FREQ", "hot"); got != int64(fresh+readers*rounds) {
		t.Errorf("after %d uses, the frequency of a key is %v", readers*rounds, got)
	}
	wantCalls := fmt.Sprintf("calls=%d,", 2*readers*rounds)
	if got := fmt.Sprint(admin.Do("INFO", "commandstats")); !strings.Contains(got, "cmdstat_hget:"+wantCalls) {
		t.Errorf("HGET should have %s in %s", wantCalls, got)
	}
	all := readers*rounds*(len(calls)+5) + readers/2 + 3 // with AUTH, and the three commands of admin
	if got := testenv.Info(t, admin, "total_commands_processed"); got != strconv.Itoa(all) {
		t.Errorf("%s commands are counted, want %d", got, all)
	}
}
