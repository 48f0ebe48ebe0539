package snapshot

import (
	"bytes"

	"valkey/store"
)

// sweep drops expired hash fields, and deletes hashes that this leaves empty. It runs after the whole load, since a
// hash may arrive in pieces.
func (l *loader) sweep() {
	for i := range l.o.Store.Databases() {
		for cursor, more := uint64(0), true; more; more = cursor != 0 {
			l.o.Locked(func() {
				db := l.o.Into.DB(i)
				for range batchKeys {
					if cursor = db.ScanTimed(cursor, func(e store.Entry) { l.sweepOne(db, i, e) }); cursor == 0 {
						return
					}
				}
			})
		}
	}
}

func (l *loader) sweepOne(db *store.DB, i int, e store.Entry) {
	key, gone := bytes.Clone(e.Key()), [][]byte(nil)
	e, _ = db.Sweep(e, l.o.NowMs.Ms(), e.Elements(), func(name []byte) { gone = append(gone, bytes.Clone(name)) })
	if !e.Exists() {
		l.loaded.Keys--
		l.loaded.Hollow++
	}
	if len(gone) > 0 && l.o.ExpiredFields != nil {
		l.o.ExpiredFields(i, key, gone)
	}
}
