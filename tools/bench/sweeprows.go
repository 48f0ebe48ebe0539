package main

import "slices"

// family is a type of value and the commands that the sweep times on it.
//
// A cycle is one or more steps (commands separated by semicolons), which together leave the size of $key as it was.
// Each step is a row of the report, unless it begins with a minus sign. The words after "..." are repeated for every
// element. data.variable explains the variables. Cycles that replace elements for good come last.
type family struct {
	name string
	// fill is the command that adds one element.
	fill string
	// then lists the commands that complete the value after fill.
	then []string
	// length is the command that returns the value's size.
	length string
	// ordered means that the elements are added in ascending order, not scattered.
	ordered bool
	// other means that the commands need a second value, $other, which is filled along with $key.
	other bool
	// keyspace means that the elements are top-level keys.
	keyspace bool
	cycles   []string
}

// wholeValue lists the command sequences (cycles, see [family]) that work on a whole value of any type.
var wholeValue = []string{"COPY $key $dest; DEL $dest", "DUMP $key", "RESTORE $dest 0 $dump; UNLINK $dest"}

const lcs = "LCS $key $other"

// sizeMax holds the largest value size for each command sequence (see [family]) that would take too long on larger
// values.
var sizeMax = map[string]int{lcs: 1000}

var sweepFamilies = []family{
	{name: "list", fill: "RPUSH $key $elem", length: "LLEN $key", cycles: slices.Concat(wholeValue, []string{
		"LLEN $key", "LINDEX $key $index", "LRANGE $key 0 -1", "LRANGE $key 0 99", "LPOS $key $elem",
		"LPOS $key $elem RANK -1 COUNT 0", "SORT_RO $key ALPHA LIMIT 0 10", "SORT $key ALPHA STORE $dest; -DEL $dest",
		"RPUSH $dest ... $elem; LPOP $dest $half; RPOP $dest $size",
		"-COPY $key $dest; LTRIM $dest 1 $half; -DEL $dest",
		"LINSERT $key BEFORE $elem $new; LREM $key 1 $new", "-RPUSH $key $new; LREM $key 0 $new",
		"LMOVE $key $key LEFT RIGHT", "BLMOVE $key $key RIGHT LEFT 0", "RPOPLPUSH $key $dest; BRPOPLPUSH $dest $key 0",
		"LPUSH $key $elem; LPOP $key", "RPUSH $key $elem; RPOP $key", "LPUSHX $key $elem; BLPOP $key 0",
		"RPUSHX $key $elem; BRPOP $key 0", "-LPUSH $key $elem; LMPOP 1 $key LEFT",
		"-LPUSH $key $elem; BLMPOP 0 1 $key RIGHT", "LSET $key $index $elem",
	})},
	{name: "numbers", fill: "RPUSH $key $score", length: "LLEN $key", cycles: []string{
		"SORT $key", "SORT $key DESC LIMIT 0 10", "SORT $key BY weight:* GET # GET name:*",
	}},
	{name: "set", fill: "SADD $key $elem", length: "SCARD $key", other: true, cycles: slices.Concat(wholeValue, []string{
		"SCARD $key", "SISMEMBER $key $elem", "SMISMEMBER $key $elem $new", "SMEMBERS $key", "SSCAN $key 0 COUNT 100",
		"SRANDMEMBER $key", "SRANDMEMBER $key 5", "SRANDMEMBER $key $half", "SRANDMEMBER $key -100",
		"SINTER $key $other", "SUNION $key $other", "SDIFF $key $other", "SINTERCARD 2 $key $other",
		"SINTERSTORE $dest $key $other; -DEL $dest", "SUNIONSTORE $dest $key $other; -DEL $dest",
		"SDIFFSTORE $dest $key $other; -DEL $dest", "SORT $key ALPHA",
		"SADD $dest ... $elem; SREM $dest ... $elem", "-COPY $key $dest; SPOP $dest $half; -DEL $dest",
		"SREM $key $elem; SADD $key $elem", "SMOVE $key $dest $elem; -SMOVE $dest $key $elem",
		"SPOP $key; -SADD $key $new",
	})},
	{name: "hash", fill: "HSET $key $elem $elem", length: "HLEN $key", cycles: slices.Concat(wholeValue, []string{
		"HLEN $key", "HGET $key $elem", "HMGET $key $elem $new", "HEXISTS $key $elem", "HSTRLEN $key $elem",
		"HGETALL $key", "HKEYS $key", "HVALS $key", "HSCAN $key 0 COUNT 100",
		"HRANDFIELD $key", "HRANDFIELD $key 5", "HRANDFIELD $key $half WITHVALUES", "HRANDFIELD $key -100",
		"HSET $dest ... $elem $elem; HDEL $dest ... $elem",
		"HDEL $key $elem; HSET $key $elem $elem", "HGETDEL $key FIELDS 1 $elem; HSETNX $key $elem $elem",
		"HSET $key $elem 5; HINCRBY $key $elem 1; HINCRBYFLOAT $key $elem $score; HMSET $key $elem $elem",
	})},
	{
		name: "timed hash", fill: "HSETEX $key EX 9000 FIELDS 1 $elem $elem", length: "HLEN $key",
		cycles: slices.Concat(wholeValue, []string{
			"HGET $key $elem", "HGETALL $key", "HRANDFIELD $key", "HTTL $key FIELDS 1 $elem", "HPTTL $key FIELDS 1 $elem",
			"HEXPIRETIME $key FIELDS 1 $elem", "HPEXPIRETIME $key FIELDS 1 $elem",
			"HPERSIST $key FIELDS 1 $elem; HEXPIRE $key 9000 FIELDS 1 $elem", "HPEXPIRE $key 8000000 FIELDS 1 $elem",
			"HEXPIREAT $key 9000000000 FIELDS 1 $elem; HPEXPIREAT $key 8000000000000 FIELDS 1 $elem",
			"HGETEX $key EX 7000 FIELDS 1 $elem", "HDEL $key $elem; HSETEX $key EX 9000 FIELDS 1 $elem $elem",
		}),
	},
	{
		name: "zset", fill: "ZADD $key $score $elem", length: "ZCARD $key", other: true,
		cycles: slices.Concat(wholeValue, []string{
			"ZCARD $key", "ZSCORE $key $elem", "ZMSCORE $key $elem $new", "ZRANK $key $elem", "ZREVRANK $key $elem WITHSCORE",
			"ZCOUNT $key $score +inf", "ZRANGE $key 0 -1", "ZRANGE $key 0 -1 WITHSCORES", "ZREVRANGE $key 0 99 WITHSCORES",
			"ZRANGEBYSCORE $key $score +inf LIMIT 0 10", "ZREVRANGEBYSCORE $key $score -inf LIMIT 0 10",
			"ZSCAN $key 0 COUNT 100", "ZRANDMEMBER $key", "ZRANDMEMBER $key $half WITHSCORES", "ZRANDMEMBER $key -100",
			"ZINTER 2 $key $other", "ZUNION 2 $key $other WITHSCORES", "ZDIFF 2 $key $other", "ZINTERCARD 2 $key $other",
			"ZINTERSTORE $dest 2 $key $other; -DEL $dest", "ZUNIONSTORE $dest 2 $key $other; -DEL $dest",
			"ZDIFFSTORE $dest 2 $key $other; -DEL $dest",
			"ZRANGESTORE $dest $key 0 -1; ZREMRANGEBYRANK $dest 1 $half; ZPOPMIN $dest $size",
			"ZADD $dest ... $score $elem; ZREM $dest ... $elem",
			"ZREM $key $elem; ZADD $key $score $elem", "ZINCRBY $key 30 $elem; ZADD $key XX $score $elem",
			"ZREMRANGEBYSCORE $key $score $score; -ZADD $key $score $elem",
			"ZPOPMIN $key; -ZADD $key $score $new", "ZPOPMAX $key; -ZADD $key $score $new",
			"BZPOPMIN $key 0; -ZADD $key $score $new", "BZPOPMAX $key 0; -ZADD $key $score $new",
			"ZMPOP 1 $key MIN; -ZADD $key $score $new", "BZMPOP 0 1 $key MAX; -ZADD $key $score $new",
		}),
	},
	{name: "lex zset", fill: "ZADD $key 0 $elem", length: "ZCARD $key", cycles: []string{
		"ZLEXCOUNT $key [$elem +", "ZRANGEBYLEX $key [$elem + LIMIT 0 10", "ZREVRANGEBYLEX $key [$elem - LIMIT 0 10",
		"ZRANK $key $elem", "ZREMRANGEBYLEX $key [$elem [$elem; ZADD $key 0 $elem",
	}},
	{name: "geo", fill: "GEOADD $key $lon $lat $elem", length: "ZCARD $key", cycles: []string{
		"GEOPOS $key $elem", "GEOHASH $key $elem", "GEODIST $key $elem $elem",
		"GEOSEARCH $key FROMLONLAT $lon $lat BYRADIUS 10 km ASC WITHCOORD WITHDIST",
		"GEOSEARCH $key FROMMEMBER $elem BYBOX 20 20 km COUNT 10",
		"GEOSEARCHSTORE $dest $key FROMMEMBER $elem BYRADIUS 10 km; -DEL $dest",
		"GEORADIUS $key $lon $lat 3 km", "GEORADIUS_RO $key $lon $lat 3 km WITHHASH",
		"GEORADIUSBYMEMBER $key $elem 3 km DESC", "GEORADIUSBYMEMBER_RO $key $elem 3 km COUNT 3 ANY",
		"-ZREM $key $elem; GEOADD $key $lon $lat $elem",
	}},
	{
		name: "stream", fill: "XADD $key $id name $elem score $score", length: "XLEN $key", ordered: true,
		cycles: slices.Concat(wholeValue, []string{
			"XLEN $key", "XRANGE $key - +", "XRANGE $key $id $id", "XREVRANGE $key $id - COUNT 10",
			"XREAD COUNT 10 STREAMS $key $index", "XINFO STREAM $key", "XINFO STREAM $key FULL",
			"XGROUP CREATE $key $dest $index; XREADGROUP GROUP $dest c COUNT 10 STREAMS $key >; " +
				"XGROUP CREATECONSUMER $key $dest d; XGROUP DELCONSUMER $key $dest c; XGROUP SETID $key $dest 0; " +
				"XGROUP DESTROY $key $dest",
			"-COPY $key $dest; XDEL $dest $id; XTRIM $dest MAXLEN $half; -DEL $dest",
			"XADD $key $newid name $elem score $score; XDEL $key $newid", "XSETID $key $newid",
			"XADD $key MAXLEN $size * name $elem score $score",
		}),
	},
	{
		name: "read stream", fill: "XADD $key $id name $elem", length: "XLEN $key", ordered: true,
		then: []string{"XGROUP CREATE $key g 0", "XREADGROUP GROUP g c STREAMS $key >"},
		cycles: slices.Concat(wholeValue, []string{
			"XPENDING $key g", "XPENDING $key g $id + 10", "XINFO GROUPS $key", "XINFO CONSUMERS $key g",
			"XREADGROUP GROUP g c COUNT 10 STREAMS $key $index", "XACK $key g $id; XCLAIM $key g c 0 $id FORCE",
			"XCLAIM $key g d 0 $id JUSTID; XAUTOCLAIM $key g c 0 $id COUNT 10",
		}),
	},
	{name: "hyperloglog", fill: "PFADD $key $elem", length: "EXISTS $key", other: true, cycles: []string{
		"PFCOUNT $key", "PFCOUNT $key $other", "PFADD $key $elem", "PFMERGE $dest $key $other; -DEL $dest",
		"PFADD $dest ... $elem; -PFCOUNT $dest; -DEL $dest",
		"-COPY $key $dest; PFADD $dest $new; PFCOUNT $dest; -DEL $dest",
	}},
	{
		name: "string", then: []string{"SET $key $text", "BITOP NOT $other $key"}, length: "STRLEN $key",
		cycles: slices.Concat(wholeValue, []string{
			"GET $key", "MGET $key $other", "STRLEN $key", "GETRANGE $key $index -1", "SUBSTR $key 0 9", lcs,
			"SET $key $text", "GETSET $key $text", "MSET $key $text", "SETNX $dest $text; GETDEL $dest",
			"MSETNX $dest $text; DELIFEQ $dest $text", "-SET $dest $text; APPEND $dest $elem; -DEL $dest",
			"SETEX $key 9000 $text", "PSETEX $key 9000000 $text", "MSETEX 1 $key $text EX 9000", "GETEX $key EX 9000",
			"GETBIT $key $index", "BITCOUNT $key", "BITCOUNT $key 3 $size BIT", "BITFIELD_RO $key GET u8 $index",
			"SETBIT $dest $size 1; BITPOS $dest 1; -DEL $dest", "BITOP AND $dest $key $other; BITOP NOT $dest $key; -DEL $dest",
			"SETBIT $key $index 1", "BITFIELD $key INCRBY u8 $index 1", "SETRANGE $key $index x",
		}),
	},
	{name: "key", then: []string{"SET $key $elem"}, length: "EXISTS $key", cycles: []string{
		"EXISTS $key", "TYPE $key", "TOUCH $key", "OBJECT ENCODING $key", "OBJECT IDLETIME $key", "OBJECT REFCOUNT $key",
		"EXPIRE $key 9000; TTL $key; PTTL $key; EXPIRETIME $key; PEXPIRETIME $key; PERSIST $key",
		"PEXPIRE $key 9000000; EXPIREAT $key 9000000000; PEXPIREAT $key 8000000000000",
		"-SET $dest $elem; RENAME $dest new$dest; RENAMENX new$dest $dest; MOVE $dest 1; -SELECT 1; -DEL $dest; -SELECT 0",
		"INCR $dest; INCRBY $dest $id; DECR $dest; DECRBY $dest $id; INCRBYFLOAT $dest $score; -DEL $dest",
	}},
	{name: "keyspace", fill: "SET $elem $score", length: "DBSIZE", keyspace: true, cycles: []string{
		"DBSIZE", "RANDOMKEY", "KEYS *", "KEYS *77*", "SCAN 0 COUNT 100", "SCAN 0 MATCH *7 TYPE string", "MGET ... $elem",
		"SWAPDB 1 2", "DEL ... $elem; MSET ... $elem $score", "FLUSHDB; -MSET ... $elem $score",
		"FLUSHALL SYNC; -MSET ... $elem $score",
	}},
}
