package store

import "valkey/store/mem"

const (
	// A round of active expiry looks at so many keys of a database, and a quarter more for each step of effort above 1.
	expireRoundKeys = 20
	// It goes on with a database while more than this share of them had expired, one percent less for each step of effort.
	expireStalePercent = 10
	// EffortMax is the highest value of active-expire-effort.
	EffortMax = 10

	expireDatabases     = 16 // databases visited in one call, unless the one before ran out of time
	expireBucketsPerKey = 10 // how many buckets are searched for each key that a round wants
	expireRoundsPerLook = 16 // rounds between two looks at the clock
	expireStaleWeight   = 0.05
	expireTTLWeight     = 0.02
	percent             = 100
)

// expiry is where active expiry, of keys or of elements, stands between two calls.
type expiry struct {
	next     int     // database
	overtime bool    // the last call ran out of time
	stale    float64 // running average of the share of sampled keys that had expired, in percent
}

// ExpireCycle says how one call of ActiveExpire goes about it.
type ExpireCycle struct {
	Fast   bool // a short call between two batches: only if the last one left work behind
	Effort int  // 1 to EffortMax

	// Overtime is asked now and then whether the call has taken long enough.
	Overtime func() bool
	// Expired is given each key found expired. It deletes the entry, and may write nothing else to the store.
	Expired func(*DB, Entry)
	// Sweep makes it a call for elements instead, and is given keys that have some with deadlines. It removes those that
	// are due, and writes nothing else; it reports whether there were any, and whether it may have left some.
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
	Overtime         bool // it ended because time was up
}

// ExpireRoundKeys is how many keys a round looks at.
func ExpireRoundKeys(effort int) int {
	return expireRoundKeys + expireRoundKeys/4*(min(max(effort, 1), EffortMax)-1)
}

// ActiveExpire looks for keys whose deadline is before now (milliseconds), going on where the last call ended. It
// keeps to a database while many of the keys that it sees have expired, so that few dead keys remain, and stops when
// Overtime says so.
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
		x.next++ // now, so that the next call takes the next one even when this one runs out of time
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

// expireRound is a look at some keys of one database.
type expireRound struct {
	sampled, expired int
	wrapped          bool // the end of the database was passed
}

// expirable returns how many keys a call is about.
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
		if !left { // else the next round comes back here
			db.swept = next
			r.wrapped = next == 0
		}
	}
	return r
}

// AverageTTL returns the running average of the time to live of the keys with a deadline, in milliseconds; 0 when
// unknown.
func (db *DB) AverageTTL() int64 { return int64(db.ttlMs) }

// StalePercent estimates how many of the keys with a deadline have expired but are still there.
func (s *Store) StalePercent() float64 { return s.expiry[expireKeys].stale }

// StaleElementsPercent does so for the keys whose elements have deadlines.
func (s *Store) StaleElementsPercent() float64 { return s.expiry[expireElements].stale }
