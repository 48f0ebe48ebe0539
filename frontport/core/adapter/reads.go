package adapter

// isRepeatable reports whether a request may pass during a hold. An old server answers it even while it pauses writes,
// and it does no harm if it runs on the successor again. A read that is missing here only waits.
func isRepeatable(k kind, command []byte) bool {
	if k == logsIn || k == greets || k == sets || k == scans {
		return true
	}
	var name word
	switch string(name.lower(command)) {
	case "ping", "echo", "info", "time", "role", "dbsize", "command",
		"exists", "type", "ttl", "pttl", "expiretime", "pexpiretime", "keys", "randomkey", "dump", "object", "sort_ro",
		"get", "mget", "getrange", "strlen", "lcs", "getbit", "bitcount", "bitpos", "bitfield_ro",
		"hget", "hmget", "hgetall", "hkeys", "hvals", "hlen", "hexists", "hstrlen", "hrandfield", "httl", "hpttl",
		"lrange", "lindex", "llen", "lpos",
		"smembers", "sismember", "smismember", "scard", "srandmember", "sinter", "sintercard", "sunion", "sdiff",
		"zrange", "zrevrange", "zrangebyscore", "zrevrangebyscore", "zrangebylex", "zrevrangebylex", "zscore", "zmscore",
		"zrank", "zrevrank", "zcard", "zcount", "zlexcount", "zrandmember", "zinter", "zintercard", "zunion", "zdiff",
		"xrange", "xrevrange", "xlen", "xpending", "xinfo", "geopos", "geodist", "geohash", "geosearch",
		"eval_ro", "evalsha_ro", "fcall_ro",
		"json.get", "json.mget", "json.type", "bf.exists", "bf.mexists", "ft.search":
		return true
	}
	return false
}
