package engine

import (
	"bytes"

	"valkey/configs"
	"valkey/server/engine/observe"
	"valkey/store"
)

// Result completes a command that stores a computed value, such as SUNIONSTORE. The value that fill builds replaces the
// key's old value, which fill may still read. An empty result deletes the key instead. Result returns the number of
// elements.
func (w *Write) Result(k store.Kind, fill func(*store.Edit), class configs.NotifyFlags, event string) (n int) {
	w.c.Scratch(k, fill, func(en store.Entry) {
		if n = en.Elements(); n > 0 {
			w.replace(en, w.Exists())
		}
	})
	w.endResult(n > 0, class, event)
	return n
}

// resultBatch is about how many elements EffectAsResult puts in each propagated command.
const resultBatch = 64

// EffectAsResult propagates the value that Result has stored instead of the command. It is for commands from which a
// replica might compute a different result.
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

// ResultText is Result for a string of n bytes, all of which fill must write. reads says that fill reads the key's old
// value. Otherwise the old value is freed first, so that the new one reuses its memory instead of needing fresh pages.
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

// replace moves en from the scratch database to w's key, replacing any value there. existed says that the key existed
// before the command, so it is not announced as new.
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

// scratchKey is the key under which a temporary value is built in the scratch database.
var scratchKey = []byte("scratch")

// Scratch builds a temporary value with fill, and passes it to use. No client sees the value, and it is freed when use
// returns.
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

// Reform lets the callback change alter the value's encoding, but not its contents. Only OBJECT ENCODING shows the
// difference: there is no keyspace event, and nothing is propagated.
func (w *Write) Reform(change func(*store.Edit)) {
	ed := w.edit // Without the copy, every Write that may call Reform would escape to the heap.
	ed.Begin()
	change(&ed)
	w.edit.Became(ed.End())
	w.c.acceptWrites()
}

// Unshare converts a string to the raw encoding, as Valkey does when a command prepares to modify a string and then
// leaves it unchanged.
func (w *Write) Unshare() {
	if en := w.Entry(); en.Encoding() != store.Raw {
		w.Reform(func(ed *store.Edit) { ed.Resize(store.Raw, en.Len()) })
	}
}
