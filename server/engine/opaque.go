package engine

import (
	"valkey/store"
	"valkey/store/rdb"
)

// SetOpaque stores a module's value, replacing any existing value. at is the expiry time in Unix milliseconds, or
// store.NoExpire.
func (w *Write) SetOpaque(v store.OpaqueValue, at int64) {
	w.Delete()
	w.edit.Became(w.edit.DB().InsertOpaque(w.key.Name, w.key.Hash, v, at))
	w.created()
}

// ReplaceOpaque exchanges a module's value for v, keeping the expiry time. The caller owns the old value.
func (w *Write) ReplaceOpaque(v store.OpaqueValue) (old store.OpaqueValue) {
	old = w.edit.DB().ReplaceOpaque(w.Entry(), v)
	w.note()
	return old
}

// CopyOfOpaque is CopyOf for a module's value. It fails, and changes nothing, if the module makes no copy.
func (w *Write) CopyOfOpaque(from KeyName) (err error) {
	en := w.c.DB.Find(from.Name, from.Hash)
	v, at := w.c.DB.OpenOpaque(en), en.ExpireAt()
	if v.Pointer, err = v.Type.Copy(store.KeyRef{DB: w.c.DB.ID(), Key: from.Name}, w.keyRef(), v.Pointer); err != nil {
		return Errorf("%s", err.Error())
	}
	w.SetOpaque(v, at)
	return nil
}

// putOpaque is Put for a module's value.
func (w *Write) putOpaque(v *rdb.Value, at int64) error {
	if err := w.edit.DB().Ensure(len(w.key.Name)); err != nil {
		return err
	}
	loaded, err := v.LoadOpaque(w.c.Store, w.keyRef())
	if err == nil {
		// Look the key up again, as the module may have used it while loading.
		w.edit.Became(w.edit.DB().Find(w.key.Name, w.key.Hash))
		w.SetOpaque(loaded, at)
	}
	return err
}

func (w *Write) keyRef() store.KeyRef { return store.KeyRef{DB: w.edit.DB().ID(), Key: w.key.Name} }
