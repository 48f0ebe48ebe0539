package engine

// ownDeadlines are keys with a deadline that clients have written to a replica, each with a bit for every database
// that it is in. Keys of a replica go when the primary says so; of these it knows nothing. As in Valkey, databases from
// 64 on are left out. A name stays until the key is found gone, so there are as many as there were such keys.
type ownDeadlines map[string]uint64

const (
	ownDatabases = 64
	// A look at them continues while, of each ownPerLook names, at least ownGoneMin could be forgotten.
	ownPerLook = 32
	ownGoneMin = 3
)

// OwnDeadlines is how many keys there are that the replica itself has to expire.
func (e *Engine) OwnDeadlines() int { return len(e.own) }

// noteOwn takes note of a key that was written to a replica, if a client did that and gave it a deadline.
func (e *Engine) noteOwn(db int, name []byte) {
	if e.Config.ReplicaReadOnly || db >= ownDatabases || e.Current() == nil || e.Current().Client.Obeyed {
		return
	}
	if en := e.Store.DB(db).Find(name, e.Store.Hash(name)); !en.Exists() || en.ExpireAt() < 0 {
		return
	}
	if e.own == nil {
		e.own = make(ownDeadlines)
	}
	e.own[string(name)] |= 1 << db
}

// forget is for a database that was emptied: what comes into it may be the primary's.
func (o ownDeadlines) forget(db int) {
	for name, in := range o {
		if in &^= 1 << db; in == 0 {
			delete(o, name)
		} else {
			o[name] = in
		}
	}
}

// expireOwn deletes those whose time has passed, until a monotonic time at most, and reports whether that ended it. A
// primary expires all its keys alike.
func (e *Engine) expireOwn(limitNs int64) (overtime bool) {
	if !e.Gated(GateReplica) {
		e.own = nil
		return false
	}
	gone, looked := 0, 0
	for name, in := range e.own {
		for db := range min(ownDatabases, e.Store.Databases()) {
			if in&(1<<db) == 0 {
				continue
			}
			key := []byte(name)
			hash := e.Store.Hash(key)
			en := e.Store.DB(db).Find(key, hash)
			if en.Exists() && en.ExpireAt() >= 0 && !e.Expired(en) {
				continue
			}
			if en.Exists() && en.ExpireAt() >= 0 {
				e.deleteExpired(db, key, hash)
			}
			in &^= 1 << db
		}
		if in == 0 {
			delete(e.own, name)
			gone++
		} else {
			e.own[name] = in
		}
		if looked++; looked < ownPerLook {
			continue
		}
		if gone < ownGoneMin {
			return false
		}
		if e.Monotonic() > limitNs {
			return true
		}
		gone, looked = 0, 0
	}
	return false
}
