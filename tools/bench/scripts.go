package main

import (
	"crypto/sha1" //nolint:gosec // names scripts, and is the protocol's
	"encoding/hex"
	"fmt"
	"strings"

	"valkey/testenv"
)

// scriptLoads lists the Lua scripts to measure, each of which does one kind of work. The keys that they read exist.
var scriptLoads = []struct {
	name, source string
	// keys is EVALSHA's numkeys: "0", or "1" for one random key.
	keys  string
	reply string
	// clients overrides the number of clients, and turns pipelining off, for a slow script. 0 means the usual pipelined
	// load.
	clients int
}{
	{"return 1", "return 1", "0", ":1\r\n", 0},
	{"one call", "redis.call('GET', KEYS[1]) return 1", "1", ":1\r\n", 0},
	{"five calls", `
		local n = tonumber(redis.call('GET', KEYS[1]) or 0) or 0
		redis.call('SET', KEYS[1], n + 1)
		redis.call('EXPIRE', KEYS[1], 100)
		local left = redis.call('TTL', KEYS[1])
		return {redis.call('EXISTS', KEYS[1]), left}`, "1", "*2\r\n:1\r\n:100\r\n", 0},
	{"cjson of 10 values", `
		local text = '{"a":1,"b":[1,2,3],"c":"text","d":true,"e":null,"f":2.5,"g":"more","h":{"i":1}}'
		return #cjson.encode(cjson.decode(text))`, "0", ":79\r\n", 0},
	{"100 strings joined", `
		local t = {}
		for i = 1, 100 do t[i] = 'item' .. i end
		return #table.concat(t, ',')`, "0", ":691\r\n", 0},
	{"table of 1,000", `
		local t, sum = {}, 0
		for i = 1, 1000 do t[i] = i * 2 end
		for i = 1, #t do sum = sum + t[i] end
		return sum`, "0", ":1001000\r\n", 0},
	{"10⁶ additions", "local sum = 0 for i = 1, 1000000 do sum = sum + i end return sum % 10", "0", ":0\r\n", 1},
	{"100 caught calls of error", catching("error('no')"), "0", ":100\r\n", 0},
	{"100 caught tables", catching("error({err = 'ERR no'})"), "0", ":100\r\n", 0},
	{"100 caught nil indexes", catching("local t; return t.x"), "0", ":100\r\n", 0},
	{"100 caught bad arguments", catching("return string.rep()"), "0", ":100\r\n", 0},
	{"100 caught JSON errors", catching("return cjson.decode('{x')"), "0", ":100\r\n", 0},
	{"100 caught command errors", catching("return redis.call('INCRBY', 'n', 'x')"), "0", ":100\r\n", 0},
}

// catching returns a script that runs statements 100 times under pcall, and counts the failures.
func catching(statements string) string {
	return "local n, f = 0, function() " + statements + ` end
		for i = 1, 100 do if not pcall(f) then n = n + 1 end end
		return n`
}

// compiled is a 20-line script for measuring compilation. Its comment contains the request's random key, so its text
// keeps changing and misses the script cache. It returns at once.
const compiled = `-- allows ARGV[1] calls of ` + anyKey + ` in ARGV[2] milliseconds
if #KEYS == 0 then return 1 end
local key, most, span = KEYS[1], tonumber(ARGV[1]), tonumber(ARGV[2])
local used = tonumber(redis.call('GET', key) or 0)
if used >= most then
  local rest = redis.call('PTTL', key)
  if rest < 0 then
    redis.call('PEXPIRE', key, span)
    rest = span
  end
  return {0, used, rest}
end
used = redis.call('INCR', key)
if used == 1 then
  redis.call('PEXPIRE', key, span)
end
local log = {}
for i, part in ipairs({'day', 'hour', 'minute'}) do
  log[i] = part .. ':' .. i
end
return {1, used, span, log}`

// library is the function library for the FCALL row.
const library = `#!lua name=bench
redis.register_function('read', function(keys) redis.call('GET', keys[1]) return 1 end)`

// measureScripts measures the CPU time of Lua scripts and functions.
func measureScripts(o options, s *side, srv *testenv.Server) error {
	if err := fill(srv.Addr, o.keys, o.valueBytes); err != nil {
		return err
	}
	c, err := testenv.Dial(srv.Addr)
	if err != nil {
		return err
	}
	defer c.Close()
	run := func(name string, cmd command, clients int) error {
		if !o.match.MatchString(name) {
			return nil
		}
		l := load{addr: srv.Addr, command: cmd, clients: o.clients, pipeline: 16, keys: o.keys}
		if clients > 0 {
			l.clients, l.pipeline = clients, 1
		}
		_, cpu, err := l.cost(o, srv)
		s.add(name+": CPU µs/op", cpu)
		return err
	}
	for _, w := range scriptLoads {
		source := strings.TrimSpace(w.source)
		if v, err := c.Call("SCRIPT", "LOAD", source); err != nil || v != shaOf(source) {
			return fmt.Errorf("SCRIPT LOAD for %s: %v (%w)", w.name, v, err)
		}
		words := []string{"EVALSHA", shaOf(source), w.keys}
		if w.keys != "0" {
			words = append(words, anyKey)
		}
		if err := run("EVALSHA, "+w.name, command{words, len(w.reply)}, w.clients); err != nil {
			return err
		}
	}
	if v, err := c.Call("FUNCTION", "LOAD", library); err != nil || v != "bench" {
		return fmt.Errorf("FUNCTION LOAD: %v (%w)", v, err)
	}
	if err := run("FCALL, one call", command{[]string{"FCALL", "read", "1", anyKey}, len(":1\r\n")}, 0); err != nil {
		return err
	}
	return run("EVAL, 20 new lines", command{[]string{"EVAL", compiled, "0"}, len(":1\r\n")}, 0)
}

func shaOf(text string) string {
	sum := sha1.Sum([]byte(text)) //nolint:gosec // likewise
	return hex.EncodeToString(sum[:])
}
