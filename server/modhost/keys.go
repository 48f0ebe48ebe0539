//go:build cgo

package modhost

import (
	"slices"

	"valkey/configs"
	"valkey/server/engine"
	"valkey/server/engine/state"
	"valkey/store"
)

// Key is a key that a module has opened. It keeps no store.Entry, as any write may move one: each function looks the
// key up again.
type Key struct {
	handle
	keyState
}

// keyState is the part of a Key that is reset when the Key is reused.
type keyState struct {
	// ctx is nil once the context that opened the key has ended.
	ctx    *Context
	module *Module
	db     int
	// name is retained until the key is closed.
	name *String
	hash uint64
	mode int
	view view

	// members is the iterator over a sorted set, or nil.
	members *memberRange
	// entries is the iterator over a stream, or nil.
	entries *entryRange
}

// The modes of OpenKey.
const (
	keyRead      = 1 << 0
	keyWrite     = 1 << 1
	keyNoTouch   = 1 << 16
	keyNoNotify  = 1 << 17
	keyNoStats   = 1 << 18
	keyNoExpire  = 1 << 19
	keyNoEffects = 1 << 20
)

// noExpire is the API's expiry time for a key without a TTL.
const noExpire = -1

func apiGetOpenKeyModesAll() int {
	return keyRead | keyWrite | keyNoTouch | keyNoNotify | keyNoStats | keyNoExpire | keyNoEffects
}

// lookUp finds a key. Unless mode forbids it, it also deletes an expired key, counts the hit or miss, updates LRU or
// LFU, and publishes the keymiss event.
func lookUp(ctx *Context, name engine.KeyName, mode int) store.Entry {
	if mode&keyNoEffects != 0 {
		mode |= keyNoTouch | keyNoNotify | keyNoStats | keyNoExpire
	}
	if host.frozen() {
		mode = mode&^keyWrite | keyNoNotify | keyNoExpire
	}
	e, writes := host.engine, mode&keyWrite != 0
	en := host.access.Reach(ctx.db, name, writes, mode&keyNoExpire == 0 && ctx.purpose != forNotification)
	if !en.Exists() && !host.frozen() && e.States.Any(state.ModuleExpiry) && host.notifications.hasExpiry() {
		host.access.CatchUpWithin()
		en = host.access.Reach(ctx.db, name, false, false) // A callback may have written the key.
	}
	counts := !writes && mode&keyNoStats == 0
	if en.Exists() {
		if counts {
			e.Stats.KeyspaceHits++
		}
		if mode&keyNoTouch == 0 && !ctx.client.NoTouch {
			en.Touch()
		}
		return en
	}
	if counts {
		e.Stats.KeyspaceMisses++
	}
	if !writes && mode&keyNoNotify == 0 && e.Events.Wanted(configs.NotifyKeyMiss) {
		e.Events.Publish(configs.NotifyKeyMiss, "keymiss", ctx.db, name.Name)
	}
	return en
}

func keyNamed(name *String) engine.KeyName {
	return engine.KeyName{Name: name.bytes(), Hash: host.engine.Store.Hash(name.bytes())}
}

func apiKeyExists(ctx *Context, name *String) bool {
	return lookUp(ctx, keyNamed(name), keyNoTouch).Exists()
}

func apiOpenKey(ctx *Context, name *String, mode int) *Key {
	key := keyNamed(name)
	if !lookUp(ctx, key, mode).Exists() && mode&keyWrite == 0 {
		return nil
	}
	return newKey(ctx, name, key.Hash, mode)
}

// newKey opens a key that has been looked up.
func newKey(ctx *Context, name *String, hash uint64, mode int) (k *Key) {
	if last := len(host.keys) - 1; last >= 0 {
		k, host.keys = host.keys[last], host.keys[:last]
	} else {
		k = new(Key)
		k.handle = newHandle(k)
	}
	k.ctx = ctx
	k.module = ctx.module
	k.db = ctx.db
	k.name = name.retain()
	k.hash = hash
	k.mode = mode
	ctx.keys = append(ctx.keys, k)
	return k
}

// disown detaches the key from the context that opened it.
func (k *Key) disown() {
	if k.ctx == nil {
		return
	}
	for i, open := range slices.Backward(k.ctx.keys) {
		if open == k {
			k.ctx.keys = slices.Delete(k.ctx.keys, i, i+1)
			break
		}
	}
	k.ctx = nil
}

func apiCloseKey(k *Key) {
	if k == nil {
		return
	}
	k.closeView()
	if k.mode&keyWrite != 0 && !host.frozen() && !k.module.has(optionNoImplicitSignal) {
		signalModified(k.db, k.name.bytes())
	}
	k.disown()
	k.name.release()
	k.keyState = keyState{}
	if len(host.keys) < keysKept {
		host.keys = append(host.keys, k)
	} else {
		k.release()
	}
}

func signalModified(db int, name []byte) {
	host.engine.Keyspace.Changed(db, name, host.engine.Front.Current())
}

func apiSignalModifiedKey(ctx *Context, name *String) error {
	signalModified(ctx.db, name.bytes())
	return nil
}

// writable reports whether the key may be written now. Call it only when about to write: if the server's state forbids
// changes to the data, it records that as a refused write.
func (k *Key) writable() bool {
	return k != nil && k.mode&keyWrite != 0 && host.changes.mayWrite(k.module)
}

// entry is the key's value now, or the zero Entry. k may be nil.
func (k *Key) entry() store.Entry {
	if k == nil {
		return store.Entry{}
	}
	k.syncViews()
	return k.stored()
}

// write opens a write handle on the key. End each change with the handle's Noted(0), which notifies nobody: closing the
// key announces the change, and the module itself decides on keyspace events and replication.
func (k *Key) write() engine.Write {
	k.syncViews()
	return k.writeHandle()
}

func (k *Key) writeHandle() engine.Write {
	return host.access.Write(k.db, engine.KeyName{Name: k.name.bytes(), Hash: k.hash})
}

// keyTypes maps a store type's Class to the number that the API's KeyType returns.
var keyTypes = [...]int{
	store.String: 1, store.List: 2, store.Hash: 3, store.Set: 4, store.ZSet: 5, store.ModuleType: 6, store.Stream: 7,
}

func apiKeyType(k *Key) int {
	en := k.entry()
	if !en.Exists() {
		return 0
	}
	return keyTypes[en.Type().Class()]
}

func apiValueLength(k *Key) uint64 {
	switch en := k.entry(); {
	case !en.Exists(), en.Type().Class() == store.ModuleType:
		return 0
	case en.Type() == store.String:
		return uint64(en.Len())
	default:
		return uint64(en.Elements())
	}
}

func apiGetKeyNameFromModuleKey(k *Key) *String {
	if k == nil {
		return nil
	}
	return k.name
}

func apiGetDbIdFromModuleKey(k *Key) int {
	if k == nil {
		return -1
	}
	return k.db
}

func apiDeleteKey(k *Key) error {
	if !k.writable() {
		return errFailed
	}
	k.closeView()
	if w := k.write(); w.Delete() {
		w.Noted(0)
	}
	return nil
}

func apiUnlinkKey(k *Key) error { return apiDeleteKey(k) }

func apiGetAbsExpire(k *Key) int64 {
	if en := k.entry(); en.Exists() && en.ExpireAt() != store.NoExpire {
		return en.ExpireAt()
	}
	return noExpire
}

func apiGetExpire(k *Key) int64 {
	at := apiGetAbsExpire(k)
	if at == noExpire {
		return noExpire
	}
	return max(at-host.engine.Wall().Ms(), 0)
}

func apiSetAbsExpire(k *Key, atMs int64) error {
	if !k.writable() || !k.entry().Exists() || atMs < noExpire {
		return errFailed
	}
	if atMs == noExpire {
		atMs = store.NoExpire
	} else {
		atMs = max(atMs, 1)
	}
	w := k.write()
	w.SetExpire(atMs)
	w.Noted(0)
	return nil
}

func apiSetExpire(k *Key, ms int64) error {
	if ms >= 0 {
		ms += host.engine.Wall().Ms()
	}
	return apiSetAbsExpire(k, ms)
}

// age returns the key's entry, and whether the eviction policy tracks the requested measure: LFU if byFrequency is
// true, and otherwise LRU.
func (k *Key) age(byFrequency bool) (en store.Entry, kept bool, err error) {
	if en = k.entry(); !en.Exists() {
		return en, false, errFailed
	}
	return en, host.engine.Evictor.AgesByFrequency() == byFrequency, nil
}

func apiGetLRU(k *Key, idleMs *int64) error {
	en, kept, err := k.age(false)
	*idleMs = -1
	if kept {
		*idleMs = int64(en.Idle()) * 1000
	}
	return err
}

func apiSetLRU(k *Key, idleMs int64) error {
	en, kept, _ := k.age(false)
	if !kept || idleMs < 0 {
		return errFailed
	}
	en.SetIdle(uint32(min(idleMs/1000, 1<<31)))
	return nil
}

func apiGetLFU(k *Key, frequency *int64) error {
	en, kept, err := k.age(true)
	*frequency = -1
	if kept {
		*frequency = int64(en.Freq())
	}
	return err
}

func apiSetLFU(k *Key, frequency int64) error {
	en, kept, _ := k.age(true)
	if !kept || frequency < 0 || frequency > 255 {
		return errFailed
	}
	en.SetFreq(uint8(frequency))
	return nil
}

func apiDbSize(ctx *Context) uint64 { return uint64(host.engine.Store.DB(ctx.db).Len()) }

func apiRandomKey(ctx *Context) *String {
	for range randomKeyTries {
		en := host.engine.Store.DB(ctx.db).Random()
		if !en.Exists() {
			break
		}
		name := newString(nil, en.Key())
		defer name.release()
		if host.access.Reach(ctx.db, keyNamed(name), false, true).Exists() {
			return newString(ctx, name.bytes())
		}
	}
	return nil
}

func apiResetDataset(_, lazy bool) {
	if host.changes.mayWrite(nil) {
		host.engine.Keyspace.FlushAll(lazy)
	}
}
