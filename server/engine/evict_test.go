package engine_test

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/configs"
	"valkey/frontend/resp"
	"valkey/server/commands/families"
	"valkey/server/engine/enginetest"
	"valkey/server/engine/state"
)

const (
	evictKeys  = 4000
	evictValue = 200
)

// fill makes a server with keys k0, k1 and so on. Every second key has a TTL, which grows with the key's number.
func fill(t *testing.T) *enginetest.Server {
	s := enginetest.New(t, families.All()...)
	value := strings.Repeat("v", evictValue)
	for i := range evictKeys {
		args := []string{"SET", "k" + strconv.Itoa(i), value}
		if i%2 == 1 {
			args = append(args, "EX", strconv.Itoa(1000+i))
		}
		s.Do(args...)
	}
	return s
}

// squeeze sets maxmemory below the current memory use by the given percentage of the data's size, and gives the server
// time to evict that much.
func squeeze(s *enginetest.Server, percent uint64) {
	s.Config.Maxmemory = s.Engine.Memory.Used() - uint64(s.Store.Used())*percent/100
	for range evictKeys {
		s.Do("PING")
		s.Advance(time.Millisecond)
	}
}

// left counts the remaining keys with numbers from lo to hi: volatile those with a TTL, and lasting those without.
func left(s *enginetest.Server, lo, hi int) (volatile, lasting int) {
	db := s.Store.DB(0)
	for i := lo; i < hi; i++ {
		key := []byte("k" + strconv.Itoa(i))
		switch {
		case !db.Find(key, s.Store.Hash(key)).Exists():
		case i%2 == 1:
			volatile++
		default:
			lasting++
		}
	}
	return volatile, lasting
}

func TestEvictionKeepsMemoryBelowTheLimit(t *testing.T) {
	for policy := range configs.PolicyNoEviction + 1 {
		t.Run(policy.String(), func(t *testing.T) {
			s := fill(t)
			setPolicy(s, policy)
			squeeze(s, 10)
			volatile, lasting := left(s, 0, evictKeys)
			reply := s.Do("SET", "new", "v")
			if policy == configs.PolicyNoEviction {
				if !strings.HasPrefix(reply, "(error) OOM") || volatile+lasting != evictKeys {
					t.Errorf("SET replies %s, %d keys are left", reply, volatile+lasting)
				}
				return
			}
			if s.Engine.Memory.Used() > s.Config.Maxmemory || reply != "OK" {
				t.Errorf("%d bytes used of %d, SET replies %s", s.Engine.Memory.Used(), s.Config.Maxmemory, reply)
			}
			if volatile+lasting < evictKeys/2 {
				t.Errorf("only %d keys are left", volatile+lasting)
			}
			if strings.HasPrefix(policy.String(), "volatile-") && lasting != evictKeys/2 {
				t.Errorf("only %d keys without a deadline are left", lasting)
			}
			if got := s.Engine.Stats.EvictedKeys; got < uint64(evictKeys-volatile-lasting) {
				t.Errorf("%d keys are counted as evicted", got)
			}
		})
	}
}

func setPolicy(s *enginetest.Server, policy configs.MaxmemoryPolicy) {
	s.Config.MaxmemoryPolicy = policy
	s.Engine.Evictor.SetAging()
}

// TestEvictionPrefersColdKeys compares how many used and how many unused keys survive eviction.
func TestEvictionPrefersColdKeys(t *testing.T) {
	const hot = evictKeys / 4
	for _, policy := range []configs.MaxmemoryPolicy{configs.PolicyAllkeysLRU, configs.PolicyAllkeysLFU} {
		t.Run(policy.String(), func(t *testing.T) {
			s := fill(t)
			setPolicy(s, policy)
			for range 10 {
				s.Advance(10 * time.Second)
				for i := range hot {
					s.Do("GET", "k"+strconv.Itoa(i))
				}
			}
			squeeze(s, 40)
			volatile, lasting := left(s, 0, hot)
			coldVolatile, coldLasting := left(s, hot, evictKeys)
			if volatile+lasting < hot*98/100 || coldVolatile+coldLasting > (evictKeys-hot)*2/3 {
				t.Errorf("%d of %d used keys are left, and %d of %d others", volatile+lasting, hot,
					coldVolatile+coldLasting, evictKeys-hot)
			}
		})
	}
}

func TestEvictionByDeadline(t *testing.T) {
	s := fill(t)
	setPolicy(s, configs.PolicyVolatileTTL)
	squeeze(s, 20)
	soon, _ := left(s, 0, evictKeys/3)
	late, _ := left(s, evictKeys*2/3, evictKeys)
	if late < evictKeys/6*98/100 || soon > late/4 {
		t.Errorf("%d keys that expire soon are left, and %d that expire late", soon, late)
	}
}

// TestEvictionInSlices checks that at tenacity 0 a command evicts one batch and then runs, and that eviction continues
// between commands.
func TestEvictionInSlices(t *testing.T) {
	s := fill(t)
	setPolicy(s, configs.PolicyAllkeysRandom)
	s.Config.MaxmemoryEvictionTenacity = 0
	s.Config.Maxmemory = s.Engine.Memory.Used() - uint64(s.Store.Used())/2
	if reply := s.Do("SET", "new", "v"); reply != "OK" || s.Engine.Memory.Used() < s.Config.Maxmemory {
		t.Fatalf("SET replies %s, with %d bytes used of %d", reply, s.Engine.Memory.Used(), s.Config.Maxmemory)
	}
	for range evictKeys {
		s.Advance(time.Millisecond)
	}
	if used := s.Engine.Memory.Used(); used > s.Config.Maxmemory {
		t.Errorf("%d bytes used of %d", used, s.Config.Maxmemory)
	}
}

// TestSentMessagesEvictNothing checks that a message, such as a notification of an eviction, causes no eviction once
// its client has read it.
func TestSentMessagesEvictNothing(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	s.Do("SET", "k", "v")
	if out := s.Step("config", "maxmemory-policy allkeys-lru"); out != "" {
		t.Fatal(out)
	}
	withLinks(s, "reader")
	s.Config.Maxmemory = s.Engine.Memory.Used() + 100_000
	link(s, "reader").unsent = resp.Unsent{Bytes: 1 << 20, Chunks: 1}
	endRound(s, "reader")
	if got := s.Engine.Memory.Used(); got < s.Config.Maxmemory {
		t.Fatalf("%d bytes: the message does not count", got)
	}
	link(s, "reader").unsent = resp.Unsent{}
	if got := s.Do("GET", "k"); got != `"v"` {
		t.Error(got)
	}
	link(s, "reader").unsent = resp.Unsent{Bytes: 1 << 20, Chunks: 1}
	endRound(s, "reader")
	if got := s.Do("GET", "k"); got == `"v"` {
		t.Error("a message that is not read evicts nothing")
	}
}

func TestNoEvictionDuringALoad(t *testing.T) {
	s := fill(t)
	s.Do("CONFIG", "SET", "maxmemory-policy", "allkeys-random")
	s.Engine.SetState(state.Loading, true)
	s.Config.Maxmemory = 1
	s.Do("SELECT", "0")
	if n := s.Store.DB(0).Len(); n != evictKeys {
		t.Errorf("%d of %d keys are left", n, evictKeys)
	}
}

// TestEvictionSparesDatabases overflows a cache beside spared keys, and then lets the spared database take all memory.
func TestEvictionSparesDatabases(t *testing.T) {
	value := strings.Repeat("v", evictValue)
	for policy := range configs.PolicyNoEviction {
		t.Run(policy.String(), func(t *testing.T) {
			s := fill(t)
			setPolicy(s, policy)
			s.Config.EvictableDatabases = configs.DatabaseList{1}
			if err := s.Engine.Evictor.SetDatabases(); err != nil {
				t.Fatal(err)
			}
			s.Config.Maxmemory = s.Engine.Memory.Used() + evictKeys*evictValue/4
			s.Do("SELECT", "1")
			for i := range evictKeys {
				if reply := s.Do("SET", strconv.Itoa(i), value, "EX", "100000"); reply != "OK" {
					t.Fatalf("a write to the cache gets %s", reply)
				}
			}
			if s.Engine.Stats.EvictedKeys == 0 || s.Engine.Evictor.Unevictable() >= s.Config.Maxmemory {
				t.Errorf("%d keys are evicted, %d bytes cannot be", s.Engine.Stats.EvictedKeys, s.Engine.Evictor.Unevictable())
			}
			s.Do("SELECT", "0")
			added, reply := -1, "OK"
			for ; reply == "OK" && added < evictKeys; added++ {
				reply = s.Do("SET", "job"+strconv.Itoa(added), value, "EX", "1")
			}
			if !strings.HasPrefix(reply, "(error) OOM") || s.Store.DB(1).Len() != 0 {
				t.Errorf("the last write gets %s, with %d keys in the cache", reply, s.Store.DB(1).Len())
			}
			if got := s.Store.DB(0).Len(); got != evictKeys+added {
				t.Errorf("%d of %d spared keys are left", got, evictKeys+added)
			}
		})
	}
}
