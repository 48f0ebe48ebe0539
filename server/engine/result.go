package engine

import (
	"bytes"

	"valkey/configs"
	"valkey/server/engine/observe"
	"valkey/store"
)

// Result ends a command that stores what it has computed, such as SUNIONSTORE: the value that fill makes replaces
// whatever the key has, which fill may still read. A result without elements deletes the key instead. It returns how
// many elements there are.
func (w *Write) Result(k store.Kind, fill func(*store.Edit), class configs.NotifyFlags, event string) (n int) {
	w.c.Scratch(k, fill, func(en store.Entry) {
		if n = en.Elements(); n > 0 {
			w.replace(en, w.Exists())
		}
	})
	w.endResult(n > 0, class, event)
	return n
}

// resultBatch is about how many elements one effect of EffectAsResult adds.
const resultBatch = 64

// EffectAsResult records what Result has left at the key instead of the command, where a replica might come to another
// result.
func (w *Write) EffectAsResult() {
	c, en := w.c, w.Entry()
	c.Effect(wordDel, w.key.Name)
	if !en.Exists() || !c.WantsEffects() {
		return
	}
	var batch []store.Element
	keep := func(e store.Element) {
		e.Key, e.Value = bytes.Clone(e.Key), bytes.Clone(e.Value)
		batch = append(batch, e)
	}
	for at, more := uint64(0), true; more; more = at != 0 {
		batch = batch[:0]
		at = en.Kind().Walk(en.Value(), at, resultBatch, keep)
		en.Kind().Commands(w.key.Name, batch, c.Effect)
	}
}

// ResultText is Result for a string of n bytes, each of which fill has to write. Unless fill reads what the key has,
// the new value takes the memory of the old one, which the system would have to give again.
func (w *Write) ResultText(n int, reads bool, fill func([]byte), class configs.NotifyFlags, event string) {
	if n > 0 {
		existed := w.Exists()
		if !reads {
			w.deleteAs(observe.Overwritten)
		}
		db, hash := w.c.Store.Scratch(), w.c.Store.Hash(scratchKey)
		en, b := db.Blank(scratchKey, hash, n)
		fill(b)
		w.c.acceptWrites()
		w.replace(en, existed)
	}
	w.endResult(n > 0, class, event)
}

// replace takes what was made in the scratch database in place of what is there, or was.
func (w *Write) replace(en store.Entry, existed bool) {
	w.deleteAs(observe.Overwritten)
	w.edit.Became(w.c.Store.Scratch().Move(en, w.c.Store.Hash(scratchKey), w.edit.DB(), w.key.Name, w.key.Hash))
	if existed {
		w.note()
	} else {
		w.created()
	}
}

func (w *Write) endResult(some bool, class configs.NotifyFlags, event string) {
	if some {
		w.Done(class, event)
	} else if w.Delete() {
		w.Done(configs.NotifyGeneric, "del")
	}
}

// scratchKey is the name of a value that nobody else sees.
var scratchKey = []byte("scratch")

// Scratch makes a value that nobody else ever sees and that is gone when use, which reads it, returns.
func (c *Call) Scratch(k store.Kind, fill func(*store.Edit), use func(store.Entry)) {
	db, hash := c.Store.Scratch(), c.Store.Hash(scratchKey)
	ed := db.Make(scratchKey, hash, k, store.NoExpire)
	c.engine.making = true
	fill(&ed)
	c.engine.making = false
	en := ed.End()
	c.acceptWrites()
	use(en)
	if en = db.Find(scratchKey, hash); en.Exists() {
		db.Unlink(scratchKey, hash)
		c.acceptWrites()
	}
}

// Reform lets a value change its form and nothing else. OBJECT ENCODING shows it; nothing follows from it.
func (w *Write) Reform(change func(*store.Edit)) {
	ed := w.edit // Without the copy, every write handle that might come here would escape to the heap.
	ed.Begin()
	change(&ed)
	w.edit.Became(ed.End())
	w.c.acceptWrites()
}

// Unshare gives a string that a command was about to write to, and did not, the encoding of one that was written to, as
// in Valkey.
func (w *Write) Unshare() {
	if en := w.Entry(); en.Encoding() != store.Raw {
		w.Reform(func(ed *store.Edit) { ed.Resize(store.Raw, en.Len()) })
	}
}
