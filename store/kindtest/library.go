package kindtest

import (
	"errors"
	"fmt"

	"valkey/store"
)

// Library is a fake module library: a store.OpaqueType whose values are strings.
type Library struct {
	Name    string
	Version int
	// Texts holds the values that have not been freed.
	Texts map[store.Pointer]string
	// Aux is the library's auxiliary data, for SaveAux and LoadAux.
	Aux map[store.AuxSection]string
	// Effort is what FreeEffort returns for any value.
	Effort uint64
	// Beside is what LoadsBeside returns.
	Beside bool
	// Calls logs the method calls that were given a key, such as "unlink 0 k", and the calls of LoadAux.
	Calls []string

	last store.Pointer
}

// Special values that make the corresponding method of a Library fail.
const (
	NoSave    = "no save"
	NoLoad    = "no load"
	NoCopy    = "no copy"
	NoRewrite = "no rewrite"
)

// NewLibrary adds a Library to a store.
func NewLibrary(s *store.Store, name string) (*Library, error) {
	l := &Library{Name: name, Version: 3, Texts: map[store.Pointer]string{}, Aux: map[store.AuxSection]string{}, Effort: 1}
	return l, s.AddOpaqueType(l)
}

// Value makes a value.
func (l *Library) Value(text string) store.OpaqueValue {
	l.last++
	l.Texts[l.last] = text
	return store.OpaqueValue{Type: l, Pointer: l.last}
}

// Text returns the text of a value.
func (l *Library) Text(p store.Pointer) string {
	text, ok := l.Texts[p]
	if !ok {
		panic("BUG: a value is used after it was freed")
	}
	return text
}

func (l *Library) called(what string, at store.KeyRef) {
	l.Calls = append(l.Calls, fmt.Sprintf("%s %d %s", what, at.DB, at.Key))
}

// ID implements store.OpaqueType.
func (l *Library) ID() store.ModuleID { return store.NewModuleID(l.Name, l.Version) }

// Save implements store.OpaqueType. It writes an integer, a float, a double and the text, to exercise each encoding.
func (l *Library) Save(w store.ModuleWriter, at store.KeyRef, p store.Pointer) error {
	l.called("save", at)
	if l.Text(p) == NoSave {
		return errors.New(NoSave)
	}
	w.Unsigned(1 << 63)
	w.Float(1.5)
	w.Double(2.5)
	w.String([]byte(l.Text(p)))
	return nil
}

// Load implements store.OpaqueType.
func (l *Library) Load(r *store.ModuleReader, at store.KeyRef, version int) (store.Pointer, error) {
	l.called(fmt.Sprint("load", version), at)
	sound := r.Unsigned() == 1<<63 && r.Float() == 1.5 && r.Double() == 2.5
	text := string(r.String())
	if !sound || r.Err != nil || text == NoLoad {
		return 0, errors.New(NoLoad)
	}
	return l.Value(text).Pointer, nil
}

// Rewrite implements store.OpaqueType.
func (l *Library) Rewrite(at store.KeyRef, p store.Pointer) [][][]byte {
	if l.Text(p) == NoRewrite {
		return nil
	}
	return [][][]byte{{[]byte("TEXT.NEW"), at.Key}, {[]byte("TEXT.SET"), at.Key, []byte(l.Text(p))}}
}

// Copy implements store.OpaqueType.
func (l *Library) Copy(from, to store.KeyRef, p store.Pointer) (store.Pointer, error) {
	l.called("from", from)
	l.called("to", to)
	if l.Text(p) == NoCopy {
		return 0, errors.New(NoCopy)
	}
	return l.Value(l.Text(p)).Pointer, nil
}

// Unlink implements store.OpaqueType.
func (l *Library) Unlink(at store.KeyRef, _ store.Pointer) { l.called("unlink", at) }

// FreeEffort implements store.OpaqueType.
func (l *Library) FreeEffort(store.KeyRef, store.Pointer) uint64 { return l.Effort }

// Free implements store.OpaqueType.
func (l *Library) Free(p store.Pointer) {
	l.Text(p)
	delete(l.Texts, p)
}

// MemoryUsage implements store.OpaqueType.
func (l *Library) MemoryUsage(_ store.KeyRef, p store.Pointer, samples int) int {
	return len(l.Text(p)) * samples
}

// Digest implements store.OpaqueType.
func (l *Library) Digest(at store.KeyRef, p store.Pointer, d *store.Digest) {
	l.called("digest", at)
	d.Mix([]byte(l.Text(p)))
}

// SaveAux implements store.OpaqueType.
func (l *Library) SaveAux(w store.ModuleWriter, when store.AuxSection) bool {
	w.String([]byte(l.Aux[when]))
	return l.Aux[when] != ""
}

// LoadAux implements store.OpaqueType.
func (l *Library) LoadAux(r *store.ModuleReader, when store.AuxSection, _ int) error {
	l.Aux[when] = string(r.String())
	l.Calls = append(l.Calls, "aux "+l.Aux[when])
	return r.Err
}

// LoadsBeside implements store.OpaqueType.
func (l *Library) LoadsBeside() bool { return l.Beside }
