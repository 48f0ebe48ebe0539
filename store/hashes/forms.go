package hashes

import (
	"encoding/binary"
	"math"

	"valkey/store"
	"valkey/store/block"
	"valkey/store/packed"
)

// The RDB type bytes of hashes.
const (
	codeFields   = 4  // fields and values
	codeZipmap   = 9  // a zipmap, written until Redis 2.4
	codeZiplist  = 13 // a ziplist, written until Redis 6.2
	codeListpack = 16 // a listpack, written since Redis 7.0
	codeTimed    = 22 // fields, values and deadlines: since Valkey 9.0
)

var (
	formListpack = store.Form{Code: codeListpack, Write: writeListpack, Read: readListpack}
	formFields   = store.Form{
		Code: codeFields, Write: writeFields, Read: readEach, Flat: true, Head: writeCount, Part: writeField,
	}
	formTimed = store.Form{
		Code: codeTimed, Write: writeTimed, Read: readTimed, Flat: true, Head: writeCount, Part: writeTimedField,
	}
)

// Forms returns the hash forms of all RDB versions.
func (Kind) Forms() []store.Form {
	return append([]store.Form{
		formListpack, formFields, formTimed,
		{Code: codeZipmap, Read: readPacked(packed.WalkZipmap, 0)},
		{Code: codeZiplist, Read: readPacked(packed.WalkZiplist, tagPacked)},
	}, redisForms...)
}

// Form returns the RDB format in which Valkey would write v.
func (Kind) Form(v store.Value, _ int) store.Form {
	h := Of(v)
	switch {
	case h.Encoding != store.Hashtable:
		return formListpack
	case h.Volatile():
		return formTimed
	}
	return formFields
}

func writeListpack(w store.PartWriter, v store.Value) {
	h := Of(v)
	k := h.block()
	run := k.AppendRun(v.Scratch[:0])
	w.Listpack(run, 2*k.Len())
	v.Scratch = run
}

func writeFields(w store.PartWriter, v store.Value) {
	writeCount(w, v)
	for e := range Of(v).Each {
		writeField(w, &store.Element{Key: e.Key, Value: e.Value})
	}
}

func writeTimed(w store.PartWriter, v store.Value) {
	writeCount(w, v)
	for e := range Of(v).Each {
		writeTimedField(w, &store.Element{Key: e.Key, Value: e.Value, Num: max(e.Deadline, 0)})
	}
}

func writeCount(w store.PartWriter, v store.Value) { w.Count(Of(v).Len()) }

func writeField(w store.PartWriter, e *store.Element) {
	w.Text(e.Key)
	w.Text(e.Value)
}

func writeTimedField(w store.PartWriter, e *store.Element) {
	writeField(w, e)
	w.Word(uint64(deadlineOf(e)))
}

// readListpack reads a listpack of fields and values. A listpack that can be stored as it is (see packed.Plain) is
// passed to add whole, as a single element.
func readListpack(r store.PartReader, add func(store.Element) error) error {
	b, err := r.Text()
	if err != nil {
		return err
	}
	if n, plain := packed.Plain(b, 2, block.KeyInlineMax, block.ValueInlineMax); plain {
		return add(store.Element{Tag: tagWhole, Total: int32(n), Value: b})
	}
	return addPacked(r, b, packed.WalkListpack, tagPacked, add)
}

// walker calls a function for each element of a listpack, ziplist or zipmap. It returns why the data is corrupt, or "".
type walker func([]byte, func(packed.Element)) string

// readPacked returns a Form.Read for one packed string of alternating fields and values. Its elements get the given
// tag.
func readPacked(walk walker, tag uint8) func(store.PartReader, func(store.Element) error) error {
	return func(r store.PartReader, add func(store.Element) error) error {
		b, err := r.Text()
		if err != nil {
			return err
		}
		return addPacked(r, b, walk, tag, add)
	}
}

// addPacked calls add for each field in b, a packed string of alternating fields and values.
func addPacked(r store.PartReader, b []byte, walk walker, tag uint8, add func(store.Element) error) (err error) {
	field, odd := store.Element{Tag: tag}, false
	why := walk(b, func(e packed.Element) {
		if odd = !odd; odd {
			field.Key = text(e)
			return
		}
		field.Value = text(e)
		if err == nil {
			err = add(field)
		}
	})
	if why == "" && odd {
		why = "a field without a value"
	}
	if why != "" {
		return r.Corrupt(why)
	}
	return err
}

// unpack splits a tagWhole element into one element per field.
func unpack(whole store.Element) []store.Element {
	fields := make([]store.Element, whole.Total)
	run := packed.Run(whole.Value)
	for i := range fields {
		name, size := packed.First(run)
		value, more := packed.First(run[size:])
		fields[i], run = store.Element{Tag: tagPacked, Key: text(name), Value: text(value)}, run[size+more:]
	}
	return fields
}

func text(e packed.Element) []byte {
	if e.IsNum {
		return e.Append(nil)
	}
	return e.Text
}

func readTimed(r store.PartReader, add func(store.Element) error) error {
	return readEach(r, func(e store.Element) error {
		at, err := r.Raw(8)
		if err != nil {
			return err
		}
		e.Tag = tagTable
		if n := int64(binary.LittleEndian.Uint64(at)); n != NoDeadline {
			e.Num = max(n, 1)
		}
		return add(e)
	})
}

// readEach reads a count, and then that many fields with their values.
func readEach(r store.PartReader, each func(store.Element) error) error {
	n, err := r.Count()
	for e := announced(n); n > 0 && err == nil; n-- {
		if err = readField(r, &e); err == nil {
			err = each(e)
		}
	}
	return err
}

// announced returns an empty element whose Total hints that the hash has n fields.
func announced(n int) store.Element { return store.Element{Total: int32(min(n, math.MaxInt32))} }

func readField(r store.PartReader, e *store.Element) (err error) {
	if e.Key, err = r.Text(); err == nil {
		e.Value, err = r.Text()
	}
	return err
}
