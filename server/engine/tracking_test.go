package engine_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"valkey/configs"
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/server/commands/families"
	"valkey/server/engine/enginetest"
)

// cachingClient keeps what it has read until it is told that it has changed.
type cachingClient struct {
	*session.Client
	mode  string
	cache map[string]string
	// later holds the push messages that arrived after a reply.
	later []resp.Value
}

// missing is the cached value of a key that does not exist.
const missing = "(missing)"

var cachingModes = []string{"", "NOLOOP", "OPTIN", "OPTOUT", "BCAST", "BCAST NOLOOP", "BCAST PREFIX k PREFIX l"}

// caches holds the caching clients of a test, on a server with few keys.
type caches struct {
	t   *testing.T
	s   *enginetest.Server
	rng *rand.Rand
	all []*cachingClient
	// last is the last command that was run, for failure messages.
	last string
}

func (m *caches) connect(mode string) *cachingClient {
	c := &cachingClient{
		Client: m.s.Client(fmt.Sprint("c", m.rng.Uint64())), mode: mode, cache: map[string]string{},
	}
	m.do(c, "HELLO 3")
	m.do(c, "CLIENT TRACKING ON "+mode)
	return c
}

// do runs a command and returns its reply. Invalidations that arrive before the reply are applied at once, and those
// after it later.
func (m *caches) do(c *cachingClient, command string) (reply resp.Value) {
	m.t.Helper()
	m.last = fmt.Sprintf("%q: %s", c.mode, command)
	m.listen(c)
	m.s.Exec(c.Client, bytes.Fields([]byte(command)))
	for _, v := range c.taken() {
		switch {
		case v.Kind == resp.KindPush && reply.Kind == 0:
			c.obey(v)
		case v.Kind == resp.KindPush:
			c.later = append(c.later, v)
		case reply.Kind != 0:
			m.t.Fatalf("%s: a second reply, %v", m.last, v)
		default:
			reply = v
		}
	}
	return reply
}

// taken drains and parses the client's output.
func (c *cachingClient) taken() (all []resp.Value) {
	r := resp.NewReader(bytes.NewReader(c.W.Joined(0)))
	c.W.Buf = c.W.Buf[:0]
	for {
		v, err := r.Read()
		if err != nil {
			return all
		}
		all = append(all, v)
	}
}

func (c *cachingClient) obey(push resp.Value) {
	if push.Elems[1].Kind == resp.KindNull {
		clear(c.cache)
	}
	for _, key := range push.Elems[1].Elems {
		delete(c.cache, key.Str)
	}
}

// listen makes the clients apply the invalidations that they were sent.
func (m *caches) listen(all ...*cachingClient) {
	for _, c := range all {
		for _, v := range append(c.later, c.taken()...) {
			c.obey(v)
		}
		c.later = nil
	}
}

func (c *cachingClient) keep(key string, v resp.Value) {
	c.cache[key] = v.Str
	if v.Kind == resp.KindNull {
		c.cache[key] = missing
	}
}

// read makes a client read the keys a and b, and cache them if its tracking mode allows.
func (m *caches) read(c *cachingClient, a, b string) {
	switch {
	case c.mode == "OPTIN" && m.rng.IntN(2) == 0, c.mode == "OPTOUT" && m.rng.IntN(2) == 0:
		if c.mode == "OPTOUT" {
			m.do(c, "CLIENT CACHING NO")
		}
		m.do(c, "MGET "+a+" "+b) // This read is not tracked, so it is not cached.
		return
	case c.mode == "OPTIN":
		m.do(c, "CLIENT CACHING YES")
	}
	if m.rng.IntN(3) > 0 {
		v := m.do(c, "MGET "+a+" "+b)
		c.keep(a, v.Elems[0])
		c.keep(b, v.Elems[1])
		return
	}
	m.do(c, "MULTI")
	m.do(c, "GET "+a)
	m.do(c, "GETRANGE "+b+" 0 -1")
	m.do(c, "GET "+b)
	v := m.do(c, "EXEC")
	c.keep(a, v.Elems[0])
	c.keep(b, v.Elems[2])
}

// write runs a random write. A NOLOOP client is not told of its own changes, so it drops the keys from its cache
// itself.
func (m *caches) write(c *cachingClient, a, b string) {
	n := m.rng.IntN(1000)
	writes := []string{
		fmt.Sprintf("SET %s %d", a, n), fmt.Sprintf("SET %s %d PX %d", a, n, 1+m.rng.IntN(50)), "INCR " + a, "DEL " + a,
		fmt.Sprintf("MSET %s %d %s %d", a, n, b, n), "RENAME " + a + " " + b, "COPY " + a + " " + b + " REPLACE",
		"GETDEL " + a, "MOVE " + a + " 1", "SWAPDB 0 1", "FLUSHDB", "FLUSHALL ASYNC", "UNLINK " + a + " " + b,
		fmt.Sprintf("APPEND %s %d", a, n), "PEXPIRE " + a + " 0",
	}
	m.do(c, writes[m.rng.IntN(len(writes))])
	if strings.Contains(c.mode, "NOLOOP") {
		delete(c.cache, a)
		delete(c.cache, b)
	}
}

// check compares each client's cache with the server's data.
func (m *caches) check(step int) {
	db := m.s.Store.DB(0)
	for _, c := range m.all {
		for key, have := range c.cache {
			is, scratch := missing, [20]byte{}
			if en := db.Find([]byte(key), m.s.Store.Hash([]byte(key))); en.Exists() {
				is = string(en.Bytes(&scratch))
			}
			if have != is {
				m.t.Fatalf("step %d: %s; after it the cache of %q has %s = %s, which is %s", step, m.last, c.mode, key, have, is)
			}
		}
	}
}

const cacheSteps = 4000

// TestCachesAreNeverStale lets clients of every tracking mode cache what they read, while all of them write, keys
// expire and are evicted, and the tracking table overflows. Once a client has processed its invalidations, its cache
// must match the data.
func TestCachesAreNeverStale(t *testing.T) {
	m := &caches{t: t, s: enginetest.New(t, families.All()...), rng: rand.New(rand.NewPCG(5, 6))}
	m.s.Config.TrackingTableMaxKeys = 5
	setPolicy(m.s, configs.PolicyAllkeysRandom)
	for _, mode := range cachingModes {
		m.all = append(m.all, m.connect(mode))
	}
	hits := 0
	for step := range cacheSteps {
		i := m.rng.IntN(len(m.all))
		c := m.all[i]
		a := fmt.Sprint("k", m.rng.IntN(6))
		b := fmt.Sprint("l", m.rng.IntN(6))
		switch n := m.rng.IntN(100); {
		case n < 60:
			m.read(c, a, b)
		case n < 90:
			m.write(c, a, b)
		case n < 96:
			m.s.Advance(time.Duration(m.rng.IntN(20)) * time.Millisecond)
		case n < 98:
			m.s.Config.Maxmemory = m.s.Engine.Memory.Used() - 1
			m.do(c, "PING")
			m.s.Config.Maxmemory = 0
		default:
			m.s.Engine.Disconnect(c.Client)
			m.all[i] = m.connect(c.mode)
		}
		m.listen(m.all...)
		m.check(step)
		hits += len(c.cache)
	}
	if hits < cacheSteps {
		t.Errorf("the caches had %d keys in all steps together: the test tries too little", hits)
	}
}

// TestReadersThatLeave checks that a disconnect does no work on the tracking table, and that the client's entries are
// removed eventually.
func TestReadersThatLeave(t *testing.T) {
	m := &caches{t: t, s: enginetest.New(t, families.All()...), rng: rand.New(rand.NewPCG(7, 8))}
	e := m.s.Engine
	stays := m.connect("")
	most := 0
	for range 500 {
		c := m.connect("")
		m.do(c, "MGET a b")
		e.Disconnect(c.Client)
		_, readers := e.Tracking.Counts()
		most = max(most, readers)
	}
	if most > 100 {
		t.Errorf("%d readers of two keys are remembered, and one client is connected", most)
	}
	m.do(stays, "GET a")
	e.Disconnect(stays.Client)
	if keys, readers := e.Tracking.Counts(); keys+readers != 0 || e.Front.Trackers.Known != 0 {
		t.Errorf("%d keys and %d readers are left, and %d clients", keys, readers, e.Front.Trackers.Known)
	}
}

// TestManyReaders checks that each reader of a key gets exactly one invalidation for a change.
func TestManyReaders(t *testing.T) {
	m := &caches{t: t, s: enginetest.New(t, families.All()...), rng: rand.New(rand.NewPCG(9, 10))}
	for range 600 { // This is more readers than an intset holds, so their set becomes a hash table.
		c := m.connect("")
		m.do(c, "GET k")
		m.all = append(m.all, c)
	}
	m.s.Do("SET", "k", "1")
	m.s.Do("SET", "k", "2")
	for i, c := range m.all {
		if got := c.taken(); len(got) != 1 || got[0].Elems[1].Elems[0].Str != "k" {
			t.Fatalf("client %d gets %v", i, got)
		}
	}
}
