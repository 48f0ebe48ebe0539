//go:build cgo

package modhost

import (
	"math"
	"strconv"
	"syscall"

	"valkey/internal/double"
	"valkey/store"
	"valkey/store/block"
	"valkey/store/hashes"
	"valkey/store/sets"
	"valkey/store/zsets"
)

// Each step of a scan copies one bucket before it runs the module's callback, which may then change the data.

// ScanCursor is the state of a module's scan. It is allocated in C's memory.
type ScanCursor struct {
	at   uint64
	done bool
}

// noErrno clears errno, which lets a module distinguish the end of a scan from a failure.
const noErrno = syscall.Errno(0)

func apiScanCursorCreate() *ScanCursor   { return cNew[ScanCursor]() }
func apiScanCursorRestart(c *ScanCursor) { *c = ScanCursor{} }
func apiScanCursorDestroy(c *ScanCursor) { cFree(c) }

func apiScan(ctx *Context, c *ScanCursor, visit callback, data uintptr) (more bool, err error) {
	if c.done {
		return false, syscall.ENOENT
	}
	db := host.engine.Store.DB(ctx.db)
	var names []*String
	next := db.Scan(c.at, func(en store.Entry) { names = append(names, host.strings.get(en.Key())) })
	*c = ScanCursor{next, next == 0}
	for _, name := range names {
		if key := keyNamed(name); db.Find(key.Name, key.Hash).Exists() {
			k := newKey(ctx, name, key.Hash, keyRead)
			k.db = db.ID() // An earlier callback may have selected another database.
			visit.call(ctx.word(), address(name), k.word(), data)
			apiCloseKey(k)
		}
		host.strings.put(name)
	}
	return next != 0, noErrno
}

func apiScanKey(k *Key, c *ScanCursor, visit callback, data uintptr) (more bool, err error) {
	en := k.entry()
	if !en.Exists() || en.Type() != store.Hash && en.Type() != store.Set && en.Type() != store.ZSet {
		return false, syscall.EINVAL
	}
	if c.done {
		return false, syscall.ENOENT
	}
	var pairs [][2]*String
	next := scanElements(en, c.at, func(name, value []byte) {
		pair := [2]*String{host.strings.get(name)}
		if en.Type() != store.Set {
			pair[1] = host.strings.get(value)
		}
		pairs = append(pairs, pair)
	})
	*c = ScanCursor{next, next == 0}
	for _, pair := range pairs {
		visit.call(k.word(), address(pair[0]), address(pair[1]), data)
		host.strings.put(pair[0])
		if pair[1] != nil {
			host.strings.put(pair[1])
		}
	}
	return next != 0, noErrno
}

// scanElements emits the contents of one bucket: hash fields with their values, set members, or sorted set members with
// their scores.
func scanElements(en store.Entry, at uint64, emit func(name, value []byte)) (next uint64) {
	switch en.Type() {
	case store.Hash:
		now := fieldsNowMs().Ms()
		return hashes.Of(en.Value()).Scan(at, func(b block.Block) {
			for e := range b.Each {
				if e.Deadline == hashes.NoDeadline || e.Deadline >= now {
					emit(e.Key, e.Value)
				}
			}
		})
	case store.Set:
		return sets.Of(en).Scan(at, func(member []byte) { emit(member, nil) })
	default:
		var c zsets.Cursor
		return zsets.Of(en).Scan(at, &c, func() {
			if score := c.Score(); en.Encoding() == store.Skiplist && !math.IsInf(score, 0) { // Same format as ZSCAN.
				emit(c.Member(), strconv.AppendFloat(nil, score, 'g', 17, 64))
			} else {
				emit(c.Member(), double.Append(nil, score))
			}
		})
	}
}
