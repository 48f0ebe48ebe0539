package bloom

import (
	"math"

	"valkey/store"
)

// form is the RDB form, bloomfltr version 1: the number of filters, expansion, rate, tightening and whether the seed is
// random; then each filter's bitmap as a string, and its capacity. It ends with the item count of the last filter; the
// other filters are full.
var form = store.Form{
	Code: store.ModuleCode, Module: store.NewModuleID(store.Bloom.String(), 1),
	Write: writeValue, Read: readValue, Head: writeHead, Part: writePage,
}

// Forms implements store.Kind.
func (Kind) Forms() []store.Form { return []store.Form{form} }

// Form implements store.Kind.
func (Kind) Form(store.Value, int) store.Form { return form }

func writeValue(w store.PartWriter, v store.Value) {
	writeHead(w, v)
	Kind{}.Walk(v, 0, math.MaxInt, func(e store.Element) { writePage(w, &e) })
}

func writeHead(to store.PartWriter, v store.Value) {
	w, s := store.ModuleWriter{To: to}, At(v).Settings()
	w.Unsigned(uint64(At(v).Filters()))
	w.Unsigned(uint64(s.Expansion))
	w.Double(s.Rate)
	w.Double(s.Tightening)
	w.Unsigned(uint64(s.randomFlag()))
}

func writePage(to store.PartWriter, e *store.Element) {
	w, d := store.ModuleWriter{To: to}, describedBy(*e)
	if e.Num == 0 {
		w.BeginString(bitmapHeaderBytes + int(d.Bytes))
		to.Raw(e.Key[settingsBytes:][:bitmapHeaderBytes])
	}
	to.Raw(e.Value)
	if int(e.Num) < d.pages()-1 {
		return
	}
	w.Unsigned(uint64(d.Capacity))
	if e.Tag == lastFilter {
		w.Unsigned(uint64(d.items))
	}
}

func readValue(from store.PartReader, add func(store.Element) error) error {
	r := store.ModuleReader{From: from}
	filters, expansion := r.Unsigned(), r.Unsigned()
	s := Settings{Expansion: uint32(expansion), Rate: r.Double(), Tightening: r.Double(), RandomSeed: r.Unsigned() == 1}
	if r.Err != nil {
		return r.Err
	}
	if expansion > math.MaxUint32 {
		return from.Corrupt("the expansion is out of range")
	}
	d, err := newDecoder(s, filters, add)
	if err != nil {
		return from.Corrupt(err.Error())
	}
	for d.left > 0 {
		bitmap := r.String()
		d.Capacity = r.Signed()
		d.items = d.Capacity
		if d.left == 1 {
			d.items = r.Signed()
		}
		if r.Err != nil {
			return r.Err
		}
		if err := d.accept(bitmap); err != nil {
			return from.Corrupt(err.Error())
		}
		if err := d.emit(bitmap); err != nil {
			return err
		}
	}
	return nil
}
