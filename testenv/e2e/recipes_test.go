//go:build e2e

package e2e

import (
	"crypto/sha1" //nolint:gosec // likewise
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"

	"valkey/testenv"
)

// Typical application scripts, for locks, rate limits, job queues and leaderboards.
const (
	// unlock deletes a lock, if it is still the caller's.
	unlock = `
		if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
		return redis.call('DEL', KEYS[1])`

	// throttle is the generic cell rate algorithm: it allows a burst of ARGV[1] calls, then one call every ARGV[2]
	// seconds.
	throttle = `
		local burst, interval = tonumber(ARGV[1]), tonumber(ARGV[2])
		local time = redis.call('TIME')
		local now = time[1] + time[2] / 1000000
		local full = math.max(tonumber(redis.call('GET', KEYS[1]) or now), now) + interval
		local wait = full - now - burst * interval
		if wait > 0 then return {0, tostring(wait)} end
		redis.call('SET', KEYS[1], string.format('%.6f', full), 'PX', math.ceil((full - now) * 1000))
		return {1, '0'}`

	// window allows ARGV[1] calls in any ARGV[2] milliseconds. ARGV[3] identifies the current call.
	window = `
		local time = redis.call('TIME')
		local now = time[1] * 1000 + math.floor(time[2] / 1000)
		redis.call('ZREMRANGEBYSCORE', KEYS[1], '-inf', now - ARGV[2])
		if redis.call('ZCARD', KEYS[1]) >= tonumber(ARGV[1]) then return 0 end
		redis.call('ZADD', KEYS[1], now, ARGV[3])
		redis.call('PEXPIRE', KEYS[1], ARGV[2])
		return 1`

	// take moves up to ARGV[2] jobs that are due by the time ARGV[1] from the delayed set to the jobs in progress, and
	// returns them.
	take = `
		local jobs = redis.call('ZRANGEBYSCORE', KEYS[1], '-inf', ARGV[1], 'LIMIT', 0, ARGV[2])
		for _, job in ipairs(jobs) do
			redis.call('ZREM', KEYS[1], job)
			redis.call('HSET', KEYS[2], cjson.decode(job).id, job)
		end
		return jobs`

	// ranks is a function library. Its function score adds to a player's points, and returns them with the player's rank.
	ranks = `#!lua name=ranks
		local function describe(key, player)
			return cjson.encode({player = player, rank = server.call('ZREVRANK', key, player) + 1})
		end
		server.register_function('score', function(keys, args)
			local points = server.call('ZINCRBY', keys[1], args[2], args[1])
			server.call('HSET', keys[2], args[1], describe(keys[1], args[1]))
			return points
		end)`
)

const (
	recipeClients = 6
	recipeRounds  = 60
	recipeLimit   = 40 // calls that a limiter lets through while the test runs
)

// TestRecipes has many clients run the scripts above at once, on a primary with a replica and an append-only file. Each
// script must behave as documented, and the replica and the file must have the same data and functions.
func TestRecipes(t *testing.T) {
	t.Parallel()
	primary := testenv.Start(t, append([]string{"--save", "", "--appendonly", "yes"}, replicationOptions...)...)
	p := primary.Client(t)
	f := follow(t, primary, "--save", "")
	if v := p.Do("FUNCTION", "LOAD", ranks); v != "ranks" {
		t.Fatal(v)
	}
	for i := range recipeClients * recipeRounds {
		p.Do("ZADD", "delayed", i%10, fmt.Sprintf(`{"id":%d}`, i))
	}
	var group sync.WaitGroup
	for id := range recipeClients {
		c := primary.Client(t)
		group.Go(func() {
			for round := range recipeRounds {
				if err := recipes(c, id, round); err != nil {
					t.Errorf("client %d: %v", id, err)
					return
				}
			}
		})
	}
	group.Wait()

	const all = recipeClients * recipeRounds
	for _, want := range []struct {
		what string
		got  any
		is   string
	}{
		{"sections that only one client may be in", p.Do("GET", "sections"), strconv.Itoa(all)},
		{"calls throttled", p.Do("GET", "throttled"), strconv.Itoa(all - recipeLimit)},
		{"calls in the window", p.Do("ZCARD", "window"), strconv.Itoa(recipeLimit)},
		{"jobs that wait", p.Do("ZCARD", "delayed"), "0"},
		{"jobs in work", p.Do("HLEN", "working"), strconv.Itoa(all)},
		{"jobs taken", p.Do("GET", "taken"), strconv.Itoa(all)},
		{"points", p.Do("EVAL", "local s = 0 for i, v in ipairs(redis.call('ZRANGE', KEYS[1], 0, -1, 'WITHSCORES')) do "+
			"if i % 2 == 0 then s = s + v end end return s", 1, "board"), strconv.Itoa(3 * all)},
	} {
		if fmt.Sprint(want.got) != want.is {
			testenv.Lost(t, "%s: %v, want %s", want.what, want.got, want.is)
		}
	}
	testenv.InSync(t, "after the load", p, f.client)
	functions := p.Do("FUNCTION", "DUMP")
	if f.client.Do("FUNCTION", "DUMP") != functions {
		testenv.Lost(t, "the replica has other functions")
	}
	awaitAOF(t, p)
	primary.Kill()
	primary.Launch(t)
	p = primary.Client(t)
	testenv.SameData(t, "from the append-only file", p, f.client)
	if p.Do("FUNCTION", "DUMP") != functions {
		testenv.Lost(t, "the append-only file has other functions")
	}
}

// recipes runs every script once, as client id.
func recipes(c *testenv.Client, id, round int) error {
	me := fmt.Sprintf("%d:%d", id, round)
	for {
		v, err := c.Call("SET", "lock", me, "NX", "PX", 600_000)
		if err != nil {
			return err
		}
		if v == testenv.Simple("OK") {
			break
		}
	}
	sections, err := c.Call("GET", "sections") // Under the lock, a separate read and write are safe.
	if err != nil {
		return err
	}
	n, _ := strconv.Atoi(fmt.Sprint(sections)) // The key does not exist at first.
	if _, err := c.Call("SET", "sections", n+1); err != nil {
		return err
	}
	if v, err := script(c, unlock, []any{1, "lock", "somebody else"}); v != int64(0) {
		return fmt.Errorf("another one's lock: %v (%w)", v, err)
	}
	if v, err := script(c, unlock, []any{1, "lock", me}); v != int64(1) {
		return fmt.Errorf("unlock: %v (%w)", v, err)
	}

	v, err := script(c, throttle, []any{1, "throttle", recipeLimit, 86_400})
	if err != nil {
		return err
	}
	if v.([]any)[0] == int64(0) {
		if _, err := c.Call("INCR", "throttled"); err != nil {
			return err
		}
	}
	_, err1 := script(c, window, []any{1, "window", recipeLimit, 3_600_000, me})
	jobs, err2 := script(c, take, []any{2, "delayed", "working", 9, 1})
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	_, err1 = c.Call("INCRBY", "taken", len(jobs.([]any)))
	_, err2 = c.Call("FCALL", "score", 2, "board", "players", "player:"+strconv.Itoa(round%17), 3)
	return errors.Join(err1, err2)
}

// script runs a script as client libraries do: by EVALSHA, and by EVAL if the server does not know the script.
func script(c *testenv.Client, source string, args []any) (any, error) {
	name := fmt.Sprintf("%x", sha1.Sum([]byte(source))) //nolint:gosec // it is the protocol's
	v, err := c.Call(append([]any{"EVALSHA", name}, args...)...)
	if e, ok := v.(testenv.Error); ok && strings.HasPrefix(string(e), "NOSCRIPT") {
		v, err = c.Call(append([]any{"EVAL", source}, args...)...)
	}
	if e, ok := v.(testenv.Error); ok {
		err = errors.New(string(e))
	}
	return v, err
}
