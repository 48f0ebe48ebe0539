package reclaim

import (
	"time"

	"valkey/configs"
	"valkey/frontend/session"
	"valkey/server/engine/change"
	"valkey/server/engine/effects"
	"valkey/server/engine/observe"
	"valkey/store"
)

// Expirer deletes expired keys and fields: when a command meets them, and actively in the background.
type Expirer struct {
	with Options

	// inactive is true after DEBUG SET-ACTIVE-EXPIRE 0, which stops both the slow and the fast cycle.
	inactive bool
	// fastNs is the monotonic time at which the last fast cycle began.
	fastNs int64
	// dirty is Keyspace.Dirty as of the start of the last fast cycle.
	dirty int64
	// fieldsFirst is true if the last cycle swept fields before keys.
	fieldsFirst bool

	local localDeadlines
	// localBehind is true if the last pass over the keys in x.local ran out of time. The fast expiry cycle then makes such
	// passes too.
	localBehind bool

	// name, fields and ends are scratch space: the key at hand, the names of its expired fields back to back, and the
	// index in fields at which each name ends.
	name, fields []byte
	ends         []int
}

// The time budgets of active expiry, which at active-expire-effort 1 are Valkey's. The slow cycle takes a percentage of
// the time between two ticks. The fast cycle takes a fixed slice after a batch, and starts at most once in twice that
// time. Each step of effort adds to both.
const (
	expireSlowPercent       = 25
	expireSlowPercentEffort = 2
	expireFastSlice         = time.Millisecond
	expireFastSliceEffort   = 250 * time.Microsecond
)

// expireFieldsPerKey, times the number of keys that a round samples, is how many expired fields one visit to a hash
// removes at most.
const expireFieldsPerKey = 4

// NewExpirer returns the expirer of one engine, with active expiry on.
func NewExpirer(o Options) *Expirer { return &Expirer{with: o} }

// SetActive switches background expiry on or off. Commands still delete the expired keys that they meet.
func (x *Expirer) SetActive(on bool) { x.inactive = !on }

// Held reports whether expiry is suspended, so that reads leave expired keys in place.
func (x *Expirer) Held() bool {
	return x.with.Front.Config.ImportMode || !x.with.Changes.Allows(change.Expiry)
}

// Delete deletes a key that has expired. name must not point into the entry.
func (x *Expirer) Delete(db int, name []byte, hash uint64) {
	x.with.Keyspace.Leaving(db, name, observe.Expired)
	x.with.Store.DB(db).Unlink(name, hash)
	x.with.Front.Stats.ExpiredKeys++
	x.with.Keyspace.Deleted(db, name, configs.NotifyExpired, "expired", x.with.Front.Config.LazyfreeLazyExpire)
}

// SlowCycle runs active expiry for a share of the tick interval. Each tick calls it.
func (x *Expirer) SlowCycle(tick time.Duration) {
	effort := time.Duration(x.with.Front.Config.ActiveExpireEffort - 1)
	x.cycle(false, tick*(expireSlowPercent+expireSlowPercentEffort*effort)/100)
}

// FastCycle runs active expiry after a batch, but only if the slow cycle could not keep up. After a long batch of
// writes it may take as long as the batch did, since the batch may have set correspondingly many TTLs.
func (x *Expirer) FastCycle() {
	front, dirty := x.with.Front, x.with.Keyspace.Dirty()
	slice := expireFastSlice + expireFastSliceEffort*time.Duration(front.Config.ActiveExpireEffort-1)
	if x.inactive || front.LastNs-x.fastNs < 2*int64(slice) {
		return
	}
	if dirty != x.dirty {
		slice = max(slice, time.Duration(front.LastNs-front.BatchNs))
	}
	x.fastNs, x.dirty = front.LastNs, dirty
	x.cycle(true, slice)
}

// cycle deletes expired keys and fields of hashes within a budget. Keys and fields take turns at being first.
func (x *Expirer) cycle(fast bool, budget time.Duration) {
	if x.inactive {
		return
	}
	front, st := x.with.Front, x.with.Store
	start := front.Monotonic()
	limit := start + int64(budget)
	localDue := len(x.local) > 0 && (!fast || x.localBehind)
	if localDue && x.with.Changes.Allows(change.Unadmitted) {
		x.localBehind = x.expireLocal(limit)
	}
	if x.Held() || !x.with.Changes.Allows(change.Sweep) {
		return
	}
	sampled := 0
	x.fieldsFirst = !x.fieldsFirst
	for _, fields := range [2]bool{x.fieldsFirst, !x.fieldsFirst} {
		c := store.ExpireCycle{
			Fast: fast, Effort: int(front.Config.ActiveExpireEffort),
			Overtime: func() bool { return front.Monotonic() > limit || !x.with.Changes.Allows(change.Sweep) },
			Expired: func(db *store.DB, en store.Entry) {
				x.name = append(x.name[:0], en.Key()...)
				x.Delete(db.ID(), x.name, st.Hash(x.name))
				x.name = session.Emptied(x.name)
			},
		}
		if fields {
			c.Sweep = x.sweepFields
		}
		res := st.ActiveExpire(front.Wall().Ms(), c)
		sampled += res.Sampled
		if res.Overtime {
			front.Stats.ExpiredTimeCapped++
		}
	}
	if sampled == 0 {
		return
	}
	took := front.Monotonic() - start
	front.Stats.ExpireCycleCPUNs += took
	x.with.Metrics.LatencyEvent("expire-cycle", time.Duration(took))
}

// sweepFields removes expired fields of a hash, and deletes the key if no field is left.
func (x *Expirer) sweepFields(db *store.DB, en store.Entry) (some, more bool) {
	front := x.with.Front
	x.name = append(x.name[:0], en.Key()...)
	x.fields, x.ends = x.fields[:0], x.ends[:0]
	limit := store.ExpireRoundKeys(int(front.Config.ActiveExpireEffort)) * expireFieldsPerKey
	en, more = db.SweepElements(en, front.Wall().Ms(), limit, func(name []byte) {
		x.fields = append(x.fields, name...)
		x.ends = append(x.ends, len(x.fields))
	})
	if len(x.ends) > 0 && en.Elements() == 0 {
		x.with.Keyspace.Leaving(db.ID(), x.name, observe.Expired)
		db.Remove(en)
		en = store.Entry{}
	}
	x.with.Audit.Accept()
	if len(x.ends) == 0 {
		return false, more
	}
	x.with.Changes.Passed()
	front.Stats.ExpiredFields += uint64(len(x.ends))
	x.with.Keyspace.Changed(db.ID(), x.name, nil)
	x.with.Events.Publish(configs.NotifyHash, "hexpired", db.ID(), x.name)
	if !en.Exists() {
		x.with.Events.Publish(configs.NotifyGeneric, "del", db.ID(), x.name)
	}
	if log := x.with.Effects; log.Wanted() {
		log.Hold()
		log.RecordLapse(db.ID(), x.fieldDeletion())
		if !en.Exists() {
			log.RecordLapse(db.ID(), [][]byte{effects.Deletion(front.Config.LazyfreeLazyExpire), x.name})
		}
		log.Release()
		log.Propagate(true)
	}
	x.name, x.fields = session.Emptied(x.name), session.Emptied(x.fields)
	return true, more
}

// fieldDeletion builds the HDEL that propagates the removal of the expired fields.
func (x *Expirer) fieldDeletion() [][]byte {
	argv, from := make([][]byte, 0, len(x.ends)+2), 0
	argv = append(argv, wordHDel, x.name)
	for _, end := range x.ends {
		argv = append(argv, x.fields[from:end])
		from = end
	}
	return argv
}

var wordHDel = []byte("HDEL")
