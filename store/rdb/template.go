package rdb

import (
	"bytes"
	"slices"

	"valkey/store"
	"valkey/store/packed"
)

// Since 8.10, Redis may keep the names of a hash's fields in a template that many hashes share. A file defines each
// template once, and its hashes refer to it by an id. A payload has the names in front of the values. All of them
// become plain hashes here.
const (
	typeNamedListpack    Type = 29 // the hash's field names, then a listpack of an unused id and the values
	typeTemplateListpack Type = 30 // a listpack of the template's id and the values
	typeNamedStrings     Type = 31 // the hash's field names, then a string for each value
	typeTemplateStrings  Type = 32 // the template's id, then a string for each value

	// A template's field names are preceded by the number of their layout.
	namesInListpack = 0
	namesAsStrings  = 1
)

func (v Version) hasTemplate(t Type) bool {
	return v.Foreign() && t >= typeNamedListpack && t <= typeTemplateStrings
}

// defineTemplate reads an id and the names that it stands for in the rest of the file.
func (in *input) defineTemplate() error {
	id, err := in.count()
	if err != nil {
		return err
	}
	names, err := in.stringNames()
	switch {
	case err != nil:
		return err
	case len(names) == 0:
		return in.corrupt("hash template %d has no field", id)
	case in.templates[id] != nil:
		return in.corrupt("hash template %d is defined twice", id)
	case in.templates == nil:
		in.templates = map[uint64][][]byte{}
	}
	for i := range names {
		names[i] = bytes.Clone(names[i]) // The name must outlive the input buffer that it points into.
	}
	in.templates[id] = slices.Clip(names)
	return nil
}

// nameList collects the field names of a template. It rejects a duplicate at once: a few compressed kilobytes can hold
// millions of duplicates, and the list would take gigabytes before the hash could reject them.
type nameList struct {
	names [][]byte
	seen  map[string]struct{}
}

// nameBytes is the memory that a template needs for each name, in addition to two copies of its text.
const nameBytes = 256

// add appends a name read from in, after checking that it is new and that in.room allows the memory.
func (l *nameList) add(in *input, name []byte) error {
	if _, repeated := l.seen[string(name)]; repeated {
		return in.corrupt("a hash template has a field twice")
	}
	if err := in.room.claim(2*len(name) + nameBytes); err != nil {
		return err
	}
	if len(l.names) == cap(l.names) { // Growing the slice and the map allocates much at once.
		if err := in.room.claim(len(l.names) * nameBytes / 2); err != nil {
			return err
		}
	}
	if l.seen == nil {
		l.seen = map[string]struct{}{}
	}
	l.seen[string(name)] = struct{}{}
	l.names = append(l.names, name)
	return nil
}

// stringNames reads a count, and then that many names.
func (in *input) stringNames() ([][]byte, error) {
	var list nameList
	n, err := in.count()
	for ; n > 0 && err == nil; n-- {
		var name []byte
		if name, err = in.text(); err == nil {
			err = list.add(in, name)
		}
	}
	return list.names, err
}

// packedNames reads a listpack of names.
func (in *input) packedNames() ([][]byte, error) {
	b, err := in.text()
	if err != nil {
		return nil, err
	}
	var list nameList
	why := packed.WalkListpack(b, func(e packed.Element) {
		if err == nil {
			err = list.add(in, textOf(e))
		}
	})
	if why != "" {
		return nil, in.corrupt("%s", why)
	}
	return list.names, err
}

func textOf(e packed.Element) []byte {
	if e.IsNum {
		return e.Append(nil)
	}
	return e.Text
}

// templateForm returns the reader for the RDB type t, a hash with a template. It presents the hash as an ordinary one
// to plain, the reader of ordinary hashes.
func (in *input) templateForm(t Type, plain store.Form) store.Form {
	return store.Form{Code: byte(t), Redis: true, Read: func(_ store.PartReader, add func(store.Element) error) error {
		h := templatedHash{partReader: (*partReader)(in)}
		if err := h.begin(in, t); err != nil {
			return err
		}
		return plain.Read(&h, add)
	}}
}

// templatedHash is a store.PartReader that presents a templated hash as a plain one: a count, then alternating names
// and values.
type templatedHash struct {
	*partReader
	names [][]byte
	// packed holds the values, if they came in a listpack.
	packed []packed.Element
	// given is how many names and values Text has returned.
	given int
}

// begin reads the hash's names, and its values if they are in a listpack. Separate strings are left for Text to read.
func (h *templatedHash) begin(in *input, t Type) (err error) {
	switch t {
	case typeTemplateListpack:
		return h.readPacked(in)
	case typeTemplateStrings:
		id, err := in.count()
		if err == nil {
			h.names, err = in.template(id)
		}
		return err
	}
	switch h.names, err = in.fieldNames(); {
	case err != nil:
		return err
	case len(h.names) == 0:
		return in.corrupt("a hash template has no field")
	case t == typeNamedListpack:
		return h.readPacked(in)
	}
	return nil
}

// template returns the names that the file has defined for an id.
func (in *input) template(id uint64) ([][]byte, error) {
	if names := in.templates[id]; names != nil {
		return names, nil
	}
	return nil, in.corrupt("hash template %d is not defined", id)
}

// fieldNames reads the names that stand in front of the values.
func (in *input) fieldNames() ([][]byte, error) {
	switch layout, err := in.count(); {
	case err != nil:
		return nil, err
	case layout == namesAsStrings:
		return in.stringNames()
	case layout != namesInListpack:
		return nil, in.corrupt("field names in the unknown layout %d", layout)
	}
	return in.packedNames()
}

// readPacked reads a listpack of a template id and the values. The id selects the names, unless they have been read
// already. Surplus values are only counted, for the error message.
func (h *templatedHash) readPacked(in *input) error {
	b, err := in.text()
	if err != nil {
		return err
	}
	values := -1
	why := packed.WalkListpack(b, func(e packed.Element) {
		values++
		switch {
		case values == 0 && !e.IsNum:
			err = in.corrupt("the values do not begin with the id of a template")
		case values == 0 && h.names == nil:
			h.names, err = in.template(uint64(e.Num))
		case values > 0 && values <= len(h.names):
			h.packed = append(h.packed, e)
		}
	})
	switch {
	case why != "":
		return in.corrupt("%s", why)
	case err == nil && values != len(h.names):
		return in.corrupt("%d values for a template of %d fields", max(values, 0), len(h.names))
	}
	return err
}

// Count is the number of fields.
func (h *templatedHash) Count() (int, error) { return len(h.names), nil }

// Text is the next name or value.
func (h *templatedHash) Text() ([]byte, error) {
	field, isName := h.given/2, h.given%2 == 0
	h.given++
	switch {
	case isName:
		return h.names[field], nil
	case h.packed != nil:
		return textOf(h.packed[field]), nil
	}
	return h.partReader.Text()
}
