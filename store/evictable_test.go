package store

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"valkey/internal/slot"
)

var evictingPolicies = []Policy{
	AllKeysLRU, AllKeysLFU, AllKeysRandom, VolatileLRU, VolatileLFU, VolatileRandom, VolatileTTL,
}

// TestVictimsComeFromEvictableDatabases mixes evictions with writes, swaps, flushes and new lists. A victim must be
// found exactly if a listed database has a key that the policy allows.
func TestVictimsComeFromEvictableDatabases(t *testing.T) {
	const databases = 5
	for seed := range uint64(70) {
		policy, rng := evictingPolicies[int(seed)%len(evictingPolicies)], rand.New(rand.NewPCG(seed, 0))
		s := newStore(t, databases)
		s.SetAging(Aging{LFU: policy.LFU()})
		var list []int
		isListed := func(db int) bool { return list == nil || slices.Contains(list, db) }
		for step := range 600 {
			switch db, choice := rng.IntN(databases), rng.IntN(100); {
			case choice < 55:
				put(s, db, strconv.Itoa(rng.IntN(50)), "v", []int64{NoExpire, 1 + rng.Int64N(1000)}[rng.IntN(2)])
			case choice < 58:
				s.Swap(db, rng.IntN(databases))
			case choice < 59:
				s.DB(db).Flush(false)
			case choice < 64:
				list = rng.Perm(databases)[:db]
				if db == 0 {
					list = nil
				}
				s.SetEvictable(list)
			default:
				allowed := 0
				for db := range s.Each {
					if isListed(db.ID()) {
						allowed += db.evictable(policy).Shown()
					}
				}
				bytes := s.EvictableBytes(policy)
				from, e, ok := s.Victim(policy, 5)
				if ok != (allowed > 0) || ok != (bytes > 0) {
					t.Fatalf("seed %d, step %d: %d keys of %d bytes may go, victim found: %v", seed, step, allowed, bytes, ok)
				}
				if !ok {
					continue
				}
				if !isListed(from.ID()) || policy.Volatile() && e.ExpireAt() == NoExpire {
					t.Fatalf("seed %d, step %d: evicts %s of database %d, with the list %v", seed, step, e.Key(), from.ID(), list)
				}
				from.Remove(e)
			}
		}
		if err := s.Check(); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
}

func TestSparedBytesBySlot(t *testing.T) {
	s := newStoreWith(t, Options{Databases: 3, Slots: true})
	n := slot.Of([]byte("k"))
	put(s, 0, "k", "a job", NoExpire)
	job := s.BytesBySlot()[n]
	put(s, 1, "k", "a cached page", NoExpire)
	if got := s.SparedBytesBySlot()[n]; got != 0 {
		t.Errorf("%d bytes are spared without a list", got)
	}
	s.SetEvictable([]int{1, 2})
	if got := s.SparedBytesBySlot()[n]; got != job || job == 0 {
		t.Errorf("%d bytes are spared, want %d", got, job)
	}
}

// BenchmarkEvict replaces the keys of a cache, alone and beside nine times as many spared keys. It reports the median
// batch, which other work on the machine hardly changes.
func BenchmarkEvict(b *testing.B) {
	const cached, batch = 100_000, 500
	names := []string{"allkeys-lru", "allkeys-lfu", "allkeys-random", "volatile-lru", "volatile-lfu", "volatile-random",
		"volatile-ttl"}
	for i, policy := range evictingPolicies {
		for _, spared := range []int{0, 9 * cached} {
			b.Run(fmt.Sprintf("%s/spared=%d", names[i], spared), func(b *testing.B) {
				s := newStore(b, 16)
				s.SetAging(Aging{LFU: policy.LFU()})
				key, value, next := make([]byte, 0, 32), make([]byte, 64), int64(0)
				add := func(db int) {
					next++
					key = strconv.AppendInt(key[:0], 1e9+next, 10)
					s.DB(db).SetString(key, s.Hash(key), value, next)
				}
				for range spared {
					add(0)
				}
				for range cached {
					add(1)
				}
				if spared > 0 {
					s.SetEvictable([]int{1})
				}
				b.ReportAllocs()
				var took []time.Duration
				for b.Loop() {
					began := time.Now()
					for range batch {
						db, e, _ := s.Victim(policy, 5)
						db.Remove(e)
						add(1)
					}
					took = append(took, time.Since(began))
				}
				slices.Sort(took)
				b.ReportMetric(float64(took[len(took)/2])/batch, "ns/key")
			})
		}
	}
}
