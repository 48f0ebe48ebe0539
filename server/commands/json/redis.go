package json

import (
	"slices"
	"strconv"

	"valkey/configs"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/json"
)

// asRedis reports whether a command means what it does in RedisJSON, where some change a document otherwise than in
// valkey-json. What a primary or the append-only file says has that meaning only if Redis has written it: valkey-json
// and release 0.3 know one meaning under every name. For them too, a command whose two meanings differ is recorded as
// commands that have only one.
func asRedis(c *engine.Call) bool {
	return (!c.Obeys() || c.ObeysRedis()) && c.Config.AsRedis(&configs.JSONModule)
}

// typed reports whether the client gets RedisJSON's RESP3 replies.
func (c *call) typed() bool { return c.redis && c.Reply.Proto == 3 }

// recordDocument records the document behind the door as it is now, in place of the command.
func (c *call) recordDocument() {
	c.Effect([]byte("JSON.SET"), c.Argv[1], root, c.document().AppendJSON(nil))
	c.recordDeadline(c.Argv[1])
}

// recordDeadline records the deadline of the key behind the door, which a recorded JSON.SET of the root has removed.
func (c *call) recordDeadline(key []byte) {
	if at := c.door.Entry().ExpireAt(); at != store.NoExpire {
		c.Effect([]byte("PEXPIREAT"), key, strconv.AppendInt(nil, at, 10))
	}
}

// redisTrim returns the elements that RedisJSON's JSON.ARRTRIM keeps. A stop before the first element is that element.
func redisTrim(start, stop, length int) (from, to int) {
	to = min(max(fromEnd(stop, length), 0), length-1) + 1
	return min(max(fromEnd(start, length), 0), to), to
}

// redisSearched returns the elements that RedisJSON's JSON.ARRINDEX looks at. A start behind the last element is that
// element.
func redisSearched(start, end, length int) (from, to int) {
	from = min(max(fromEnd(start, length), 0), length-1)
	if end == 0 {
		return from, length
	}
	return from, fromEnd(end, length)
}

// outermost counts the trails that do not lead into the value of another.
func outermost(trails []json.Trail) (n int) {
	// spell returns a name of a trail and the lengths at which those of the values around it end.
	spell := func(trail json.Trail) (name []byte, ends []int) {
		for _, step := range trail {
			ends = append(ends, len(name))
			name = strconv.AppendInt(strconv.AppendQuote(name, string(step.Name)), int64(step.Index), 10)
		}
		return name, ends
	}
	seen := map[string]bool{}
next:
	for _, trail := range slices.Backward(innermostFirst(trails)) {
		name, ends := spell(trail)
		for _, end := range append(ends, len(name)) {
			if seen[string(name[:end])] {
				continue next
			}
		}
		seen[string(name)], n = true, n+1
	}
	return n
}
