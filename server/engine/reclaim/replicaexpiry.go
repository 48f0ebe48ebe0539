package reclaim

import "valkey/server/engine/state"

// localDeadlines holds the keys with a TTL that clients have written to a writable replica, each with a bit for every
// database that has it. The primary does not know these keys, so the replica expires them itself. As in Valkey,
// databases from 64 on are left out. A name stays until a pass finds the key deleted.
type localDeadlines map[string]uint64

const (
	localDatabases = 64
	// A pass of expireLocal continues while at least localGoneMin of every localPerLook names that it checks are removed.
	localPerLook = 32
	localGoneMin = 3
)

// LocalDeadlines is how many keys the replica has to expire itself.
func (x *Expirer) LocalDeadlines() int { return len(x.local) }

// WrittenOnReplica records a key for local expiry, if a client wrote it on a writable replica and it has a TTL.
func (x *Expirer) WrittenOnReplica(db int, name []byte) {
	call, st := x.with.Front.Current(), x.with.Store
	byClient := call != nil && !call.Client.Replays
	if x.with.Front.Config.ReplicaReadOnly || db >= localDatabases || !byClient {
		return
	}
	if en := st.DB(db).Find(name, st.Hash(name)); !en.Exists() || en.ExpireAt() < 0 {
		return
	}
	if x.local == nil {
		x.local = make(localDeadlines)
	}
	x.local[string(name)] |= 1 << db
}

// ForgetLocal forgets which keys with a TTL clients have written directly to this replica. It is called when a load
// replaces the data.
func (x *Expirer) ForgetLocal() { x.local = nil }

// Flushed forgets which keys with a TTL clients had written directly to database db of this replica. After the flush,
// keys of those names may come from the primary, which expires them itself.
func (x *Expirer) Flushed(db int) {
	for name, in := range x.local {
		in &^= 1 << db
		if in == 0 {
			delete(x.local, name)
		} else {
			x.local[name] = in
		}
	}
}

// expireLocal deletes expired keys that clients wrote directly to this replica, until the monotonic time limitNs. It
// reports whether it ran out of time. On a primary it forgets those keys instead, since active expiry covers all keys
// there.
func (x *Expirer) expireLocal(limitNs int64) (overtime bool) {
	if !x.with.States.Any(state.Replica) {
		x.local = nil
		return false
	}
	gone, looked := 0, 0
	for name, in := range x.local {
		in = x.expireIn([]byte(name), in)
		if in == 0 {
			delete(x.local, name)
			gone++
		} else {
			x.local[name] = in
		}
		looked++
		if looked < localPerLook {
			continue
		}
		if gone < localGoneMin {
			return false
		}
		if x.with.Front.Monotonic() > limitNs {
			return true
		}
		gone, looked = 0, 0
	}
	return false
}

// expireIn deletes key where it has expired, in the databases whose bits are set in the mask in. It returns the mask of
// those in which the key still has a TTL.
func (x *Expirer) expireIn(key []byte, in uint64) (left uint64) {
	st := x.with.Store
	hash := st.Hash(key)
	for db := range min(localDatabases, st.Databases()) {
		if in&(1<<db) == 0 {
			continue
		}
		switch en := st.DB(db).Find(key, hash); {
		case !en.Exists() || en.ExpireAt() < 0:
		case en.ExpiredAt(x.with.Front.Wall().Ms()):
			x.Delete(db, key, hash)
		default:
			left |= 1 << db
		}
	}
	return left
}
