package rdb

import (
	"encoding/binary"
	"fmt"
	"slices"

	"valkey/store"
)

// begin writes the module id with which a module's value starts. It does nothing if f is not a module's RDB form.
func (d *Draft) begin(f store.Form) {
	if f.Code == store.ModuleCode {
		(*partWriter)(d).Number(uint64(f.Module))
	}
}

// Close ends a value in the form f, recording the end mark if it is a module's value.
func (d *Draft) Close(f store.Form) {
	if f.Code == store.ModuleCode {
		d.len(store.ModuleEnd)
	}
}

// moduleForm reads the id of a module's value, and returns the [store.Kind] and [store.Form] that decode the rest. A
// Form without Read means that a loaded module library decodes it. If nothing can, moduleForm skips the value and
// returns an UnsupportedError.
func (in *input) moduleForm(kinds *store.Kinds) (store.Kind, store.Form, error) {
	n, err := in.count()
	if err != nil {
		return nil, store.Form{}, err
	}
	id := store.ModuleID(n)
	if kinds != nil {
		if kind, form, ok := kinds.ByModule(id); ok {
			return kind, form, nil
		}
	}
	builtIn := kinds != nil && kinds.ModuleKind(id) != nil
	if kinds != nil && !builtIn && in.takesOpaque(id) {
		return nil, store.Form{Module: id}, nil
	}
	if err := in.moduleParts(); err != nil {
		return nil, store.Form{}, err
	}
	refusal := notLoaded("a value", id)
	if builtIn {
		refusal = &UnsupportedError{Feature: fmt.Sprintf("%s in its encoding version %d", refusal.Feature, id.Version())}
		refusal.Passed = true
	}
	return nil, store.Form{}, refusal
}

// moduleEnd reads the end mark of a module's value.
func (in *input) moduleEnd() error {
	tag, err := in.count()
	if err == nil && tag != store.ModuleEnd {
		err = in.corrupt("the value continues behind its last part")
	}
	return err
}

// moduleAux reads a module's auxiliary data, which belongs to no key, and reports whether that yields an item. A loaded
// library's data becomes an ItemOpaqueAux, and valkey-search's index definitions an ItemAux. Data of a library that is
// listed in AuxOpaqueTypes but not loaded is refused, since it would be lost; all other data is skipped.
func (r *Reader) moduleAux(it *Item) (done bool, err error) {
	n, err := r.in.count()
	if err != nil {
		return false, err
	}
	id, sections := store.ModuleID(n), searchSections{}
	listed := slices.Contains(r.opaqueTypes, id.Name())
	if r.o.Kinds != nil && r.in.takesOpaque(id) && (listed || !r.o.AnyOpaque) {
		it.Kind = ItemOpaqueAux
		it.Value, err = r.in.opaqueValue(r.o.Kinds, id)
		return true, err
	}
	if id == store.NewModuleID("Vk-Search", 1) {
		err = r.in.moduleTexts(sections.take)
	} else {
		err = r.in.moduleParts()
	}
	if err == nil && listed && r.o.Kinds != nil {
		return false, notLoaded("data", id)
	}
	if err == nil && sections.understood() {
		it.Kind = ItemAux
		it.Name = []byte(AuxIndexes)
		it.Text = sections.commands
		return true, nil
	}
	if err == nil {
		r.skipped("data of the module type %q", id.Name())
	}
	return false, err
}

// keyMeta skips the metadata that Redis modules have attached to a key. It returns the names of the last class that may
// be dropped and of the last class that is required, if any.
func (in *input) keyMeta() (optional, required string, err error) {
	classes, err := in.count()
	for ; classes > 0 && err == nil; classes-- {
		var b []byte
		if b, err = in.take(4); err != nil {
			break
		}
		class := binary.LittleEndian.Uint32(b)
		name := className(class >> 8)
		if class&classOptional != 0 { // The low byte holds flags and a version.
			optional = name
		} else {
			required = name
		}
		err = in.moduleParts()
	}
	return optional, required, err
}

func requiredMeta(class string) string { return fmt.Sprintf("metadata of the module class %q", class) }

// moduleParts skips the parts of a module's value or data, up to and including the end mark.
func (in *input) moduleParts() error { return in.moduleTexts(func([]byte) {}) }

// moduleTexts is like moduleParts, but calls take for each string part.
func (in *input) moduleTexts(take func(text []byte)) error {
	for {
		part, err := in.count()
		if err != nil {
			return err
		}
		switch part {
		case store.ModuleEnd:
			return nil
		case store.ModuleSigned, store.ModuleUnsigned:
			err = in.counts(1)
		case store.ModuleFloat:
			_, err = in.take(4)
		case store.ModuleDouble:
			_, err = in.take(8)
		case store.ModuleString:
			var text []byte
			if text, err = in.text(); err == nil {
				take(text)
			}
		default:
			err = in.corrupt("a part of kind %d in a module's value", part)
		}
		if err != nil {
			return err
		}
	}
}

const (
	classLetters  = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-"
	classOptional = 1
)

// className decodes the four-letter name of a key metadata class from id, at six bits per letter.
func className(id uint32) string {
	var name [4]byte
	for i := len(name) - 1; i >= 0; i-- {
		name[i] = classLetters[id&63]
		id >>= 6
	}
	return string(name[:])
}
