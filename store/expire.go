package store

import "valkey/store/mem"

const (
	// expireRoundKeys is how many keys of a database one round of active expiry samples. Each step of effort above 1 adds
	// a quarter.
	expireRoundKeys = 20
	// expireStalePercent is the share of expired keys in a round above which active expiry stays with the same database.
	// Each step of effort above 1 lowers it by one.
	expireStalePercent = 10
	// EffortMax is the highest value of active-expire-effort.
	EffortMax = 10

	// expireDatabases is how many databases one call visits; after a call that ran out of time, the next visits all.
	expireDatabases = 16
	// expireBucketsPerKey limits the buckets that a round scans, per key that it wants to sample.
	expireBucketsPerKey = 10
	// expireRoundsPerLook is the number of rounds between two checks of the time limit.
	expireRoundsPerLook = 16
	expireStaleWeight   = 0.05
	expireTTLWeight     = 0.02
	percent             = 100
)

// expiry is the state that active expiry, of keys or of elements, keeps between calls.
type expiry struct {
	// next is the database to visit next, modulo the number of databases.
	next int
	// overtime says that the last cycle of active expiry ran out of time.
	overtime bool
	// stale is the running average of the share of sampled keys that had expired, in percent.
	stale float64
}

// ExpireCycle holds the parameters of one call of ActiveExpire.
type ExpireCycle struct {
	// Fast marks a short call between two batches of commands. It does nothing unless earlier calls left work behind.
	Fast bool
	// Effort is active-expire-effort, from 1 to EffortMax.
	Effort int

	// Overtime is polled periodically, and reports whether the call has used up its time.
	Overtime func() bool
	// Expired is called for each expired key found. It deletes the entry, and must not write anything else to the store.
	Expired func(*DB, Entry)
	// Sweep, if set, makes the call expire elements (hash fields) instead of keys. It is called for keys that have
	// elements with deadlines, removes the expired elements, and must write nothing else. It reports whether it removed
	// some, and whether more may remain.
	Sweep func(*DB, Entry) (some, more bool)
}

// The two jobs of active expiry.
const (
	expireKeys = iota
	expireElements
	expireJobs
)

// ExpireResult is what a call of ActiveExpire did.
type ExpireResult struct {
	Sampled, Expired int
	// Overtime says that the call ended because its time was up.
	Overtime bool
}

// ExpireRoundKeys returns how many keys a round of active expiry samples at the given effort.
func ExpireRoundKeys(effort int) int {
	return expireRoundKeys + expireRoundKeys/4*(min(max(effort, 1), EffortMax)-1)
}

// ActiveExpire searches for keys whose deadline is before now (milliseconds), resuming where the last call ended. It
// stays with a database while many of the sampled keys have expired, so that few expired keys remain, and stops when
// c.Overtime reports true.
func (s *Store) ActiveExpire(now int64, c ExpireCycle) ExpireResult {
	x := &s.expiry[expireKeys]
	if c.Sweep != nil {
		x = &s.expiry[expireElements]
	}
	effort := min(max(c.Effort, 1), EffortMax) - 1
	acceptable := expireStalePercent - effort
	keys := ExpireRoundKeys(c.Effort)
	var res ExpireResult
	if c.Fast && !x.overtime && x.stale < float64(acceptable) {
		return res
	}
	databases := expireDatabases
	if x.overtime {
		databases = len(s.dbs)
	}
	x.overtime = false
	rounds := 0
	for range s.dbs {
		if databases == 0 || res.Overtime {
			break
		}
		db := s.dbs[x.next%len(s.dbs)]
		x.next++ // Advance first, so that the next call starts with another database even if this call runs out of time.
		if db == nil {
			continue
		}
		if db.expirable(&c) == 0 {
			continue
		}
		databases--
		for again := true; again && !res.Overtime; {
			r := db.expireRound(now, keys, &c)
			res.Sampled += r.sampled
			res.Expired += r.expired
			again = !r.wrapped && db.expirable(&c) > 0 && (r.sampled == 0 || r.expired*percent/r.sampled > acceptable)
			rounds++
			res.Overtime = (rounds%expireRoundsPerLook == 0 || c.Sweep != nil) && c.Overtime()
		}
	}
	x.overtime = res.Overtime
	share := 0.0
	if res.Sampled > 0 {
		share = percent * float64(res.Expired) / float64(res.Sampled)
	}
	x.stale += (share - x.stale) * expireStaleWeight
	return res
}

// expireRound is the result of sampling some keys of one database.
type expireRound struct {
	sampled, expired int
	// wrapped says that the scan reached the end of the database.
	wrapped bool
}

// expirable returns how many keys c could sample: those with a deadline or, with c.Sweep, those whose elements have
// deadlines.
func (db *DB) expirable(c *ExpireCycle) int {
	if c.Sweep != nil {
		return db.Timed()
	}
	if db.Volatile() == 0 {
		db.ttlMs = 0
	}
	return db.Volatile()
}

func (db *DB) expireRound(now int64, keys int, c *ExpireCycle) expireRound {
	if c.Sweep != nil {
		return db.sweepRound(keys, c.Sweep)
	}
	var r expireRound
	keys = min(keys, db.Volatile())
	live, ttlSum := 0, int64(0)
	for buckets := keys * expireBucketsPerKey; buckets > 0 && r.sampled < keys && !r.wrapped; buckets-- {
		db.cursor = db.ScanVolatile(db.cursor, func(e Entry) {
			r.sampled++
			ttl := e.ExpireAt() - now
			if ttl < 0 {
				r.expired++
				c.Expired(db, e)
			} else if ttl > 0 {
				live++
				ttlSum += ttl
			}
		})
		r.wrapped = db.cursor == 0
	}
	if live > 0 {
		average := float64(ttlSum) / float64(live)
		if db.ttlMs == 0 {
			db.ttlMs = average
		} else {
			db.ttlMs += (average - db.ttlMs) * expireTTLWeight
		}
	}
	return r
}

func (db *DB) sweepRound(keys int, sweep func(*DB, Entry) (some, more bool)) expireRound {
	var r expireRound
	keys = min(keys, db.Timed())
	for buckets := keys * expireBucketsPerKey; buckets > 0 && r.sampled < keys && !r.wrapped; buckets-- {
		left := false
		next := db.timed.Scan(db.swept, func(ref mem.Ref) {
			some, more := sweep(db, Entry{db.s, ref})
			left = left || more
			r.sampled++
			if some || more {
				r.expired++
			}
		})
		if !left { // While expired elements may remain, the cursor stays, so that the bucket is swept again.
			db.swept = next
			r.wrapped = next == 0
		}
	}
	return r
}

// AverageTTL returns the running average of the time to live of the keys with a deadline, in milliseconds; 0 when
// unknown.
func (db *DB) AverageTTL() int64 { return int64(db.ttlMs) }

// StalePercent estimates the percentage of keys with a deadline that have expired but are not deleted yet.
func (s *Store) StalePercent() float64 { return s.expiry[expireKeys].stale }

// StaleElementsPercent is StalePercent for the keys whose elements have deadlines.
func (s *Store) StaleElementsPercent() float64 { return s.expiry[expireElements].stale }
