package store

import (
	"math"

	"valkey/store/index"
	"valkey/store/mem"
)

// Policy is what to evict when memory runs short.
type Policy uint8

// The policies of maxmemory-policy.
const (
	NoEviction Policy = iota
	AllKeysLRU
	AllKeysLFU
	AllKeysRandom
	VolatileLRU
	VolatileLFU
	VolatileRandom
	VolatileTTL
)

// Volatile reports whether the policy evicts only keys with a deadline.
func (p Policy) Volatile() bool { return p >= VolatileLRU }

// LFU reports whether the policy needs entries to track access frequency instead of recency.
func (p Policy) LFU() bool { return p == AllKeysLFU || p == VolatileLFU }

// poolSize is how many candidates are kept from one eviction to the next. Even with few samples per eviction, the pool
// makes the choice nearly as good as if all keys had been compared.
const poolSize = 16

// pool holds the best eviction candidates seen so far, the best last. It stores key names instead of entries, because a
// key may be deleted before it is picked.
type pool struct {
	candidates [poolSize]candidate
	count      int
	// nextDB rotates through the evictable databases for the random policies.
	nextDB int
}

type candidate struct {
	score uint64
	db    int
	key   []byte
}

// SetEvictable limits eviction to the databases with the given numbers; nil allows all. The limit stays with the
// numbers when [Store.Swap] exchanges their contents. Eviction never looks at another database, so the keys there add
// nothing to its cost.
func (s *Store) SetEvictable(numbers []int) {
	s.pool.count = 0 // The pool may hold keys that are now spared.
	if numbers == nil {
		s.evictable = s.dbs
		return
	}
	s.evictable = make([]*DB, len(numbers))
	for i, n := range numbers {
		s.evictable[i] = s.DB(n)
	}
}

// Victim returns the entry that policy p would evict next, and its database, or false if no key qualifies. samples is
// how many keys each call samples from every evictable database.
func (s *Store) Victim(p Policy, samples int) (*DB, Entry, bool) {
	switch p {
	case NoEviction:
		return nil, Entry{}, false
	case AllKeysRandom, VolatileRandom:
		return s.randomVictim(p)
	}
	for {
		found := false
		for _, db := range s.evictable {
			if db != nil && db.evictable(p).Shown() > 0 {
				found = true
				s.samplePool(db, p, samples)
			}
		}
		if !found {
			return nil, Entry{}, false
		}
		// If all candidates turn out to be stale, this loop empties the pool, so the next round's samples find space in it.
		for s.pool.count > 0 {
			s.pool.count--
			c := &s.pool.candidates[s.pool.count]
			db := s.DB(c.db)
			e := db.Find(c.key, s.Hash(c.key))
			if e.Exists() && (!p.Volatile() || e.ExpireAt() != NoExpire) {
				return db, e, true
			}
		}
	}
}

func (s *Store) randomVictim(p Policy) (*DB, Entry, bool) {
	for range s.evictable {
		s.pool.nextDB = (s.pool.nextDB + 1) % len(s.evictable)
		if db := s.evictable[s.pool.nextDB]; db != nil {
			if r := db.evictable(p).Random(s.random()); r != 0 {
				return db, Entry{s, r}, true
			}
		}
	}
	return nil, Entry{}, false
}

func (db *DB) evictable(p Policy) *index.Partitioned {
	if p.Volatile() {
		return &db.volatile
	}
	return &db.keys
}

func (s *Store) samplePool(db *DB, p Policy, samples int) {
	db.evictable(p).Sample(s.random(), samples, func(r mem.Ref) {
		e := Entry{s, r}
		score := e.coldness()
		if p == VolatileTTL {
			score = math.MaxUint64 - uint64(e.ExpireAt())
		}
		s.pool.offer(score, db.id, e.Key())
	})
}

// offer adds a candidate if the pool is not full, or if it scores higher than the worst one, which it then replaces.
func (p *pool) offer(score uint64, db int, key []byte) {
	at := 0
	for at < p.count && p.candidates[at].score < score {
		at++
	}
	var spare []byte
	switch {
	case p.count < poolSize:
		spare = p.candidates[p.count].key
		copy(p.candidates[at+1:p.count+1], p.candidates[at:p.count])
		p.count++
	case at == 0:
		return
	default:
		spare = p.candidates[0].key
		at--
		copy(p.candidates[:at], p.candidates[1:at+1])
	}
	p.candidates[at] = candidate{score: score, db: db, key: append(spare[:0], key...)}
}

// evictableSamples is how many keys per database EvictableBytes samples to estimate the size of keys with a deadline.
const evictableSamples = 1024

// EvictableBytes estimates the bytes that evicting under a policy can free. Where every key of a database can be
// evicted the figure is exact, and includes the keys hidden by [Store.HideSlots].
func (s *Store) EvictableBytes(p Policy) (bytes int) {
	if p == NoEviction {
		return 0
	}
	for _, db := range s.evictable {
		if db == nil {
			continue
		}
		switch n := db.evictable(p).Shown(); n {
		case 0:
		case db.Len():
			bytes += db.bytes
		default:
			sampled := 0
			for range evictableSamples {
				sampled += db.RandomVolatile().MemoryUsage()
			}
			bytes += min(sampled/evictableSamples*n, db.bytes)
		}
	}
	return bytes
}
