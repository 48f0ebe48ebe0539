package rdb

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"

	"valkey/store"
	"valkey/store/envelope"
)

// ReadOptions say what a Reader accepts and how it delivers it. The zero value is the strictest.
type ReadOptions struct {
	// Relaxed tries to read future versions, as with rdb-version-check relaxed.
	Relaxed        bool
	IgnoreChecksum bool
	// Kinds are the kinds of values that can be read, besides strings.
	Kinds *store.Kinds
	// Opaque, if set, reports whether the values and auxiliary data of a library's type are accepted. It requires Kinds.
	Opaque func(store.ModuleID) bool
	// AnyOpaque overrides Opaque and accepts the data types of every module library, except for auxiliary data that a
	// server without the library would skip.
	AnyOpaque bool
	// Pieces, if set, receives a value with many elements or bytes piece by piece as it is read; an error from it ends the
	// reading. The item that Next returns has the last piece.
	Pieces func(it Item) error
	// LongString, if set, returns the destination for a string value that is uncompressed and longer than a block. The
	// item that Next returns then has Begun set, and none of the bytes.
	LongString func(it Item, size uint64) io.Writer
	// LongCompressed makes LongString take compressed strings too.
	LongCompressed bool
	// Skipped, if set, is called with a short description of any module data that is skipped; that is never a key's value.
	Skipped func(what string)
	// Importing, if set, is called for each slot import that was in progress when the file was written.
	Importing func(SlotImport)
	// Payloads delivers each module value whole, not through Pieces, and also as Item.Payload.
	Payloads bool
	// WholeModules delivers each module value whole, but without Item.Payload.
	WholeModules bool
	// Commands says that the caller handles ItemCommand. Otherwise a command in the file causes ErrCommands.
	Commands bool
	// Room, if set, limits the memory that reading may allocate.
	Room Room
}

// ItemKind is what an Item is.
type ItemKind uint8

// The kinds of items.
const (
	ItemAux ItemKind = iota
	ItemSelectDB
	ItemResizeDB
	ItemFunction
	ItemKey
	ItemOpaqueAux // a module library's auxiliary data, in Value
	ItemCommand   // a command to run in DB, on the keys read so far
)

// Item is one record of a file. Its slices point into the Reader's blocks, keep them alive, and are valid until
// Release.
type Item struct {
	Kind ItemKind
	// DB is the currently selected database.
	DB int
	// End is the offset to pass to Release: no later item refers to bytes before it.
	End int64

	// Name and Text are the name and value of an ItemAux. For an ItemFunction, Text is the source code.
	Name, Text []byte
	// Keys and Volatile are an ItemResizeDB's counts of keys and of keys with a deadline. They are only hints.
	Keys, Volatile uint64
	// Argv is the command of an ItemCommand.
	Argv [][]byte

	// Key and the fields below it belong to an ItemKey; an ItemOpaqueAux also uses Value.
	Key []byte
	// Form is the value's type byte.
	Form Type
	// ExpireAt is the deadline in Unix milliseconds, or store.NoExpire.
	ExpireAt int64
	// Idle is the key's idle time in seconds, or -1 if the file has none.
	Idle int64
	// Freq is the key's LFU access counter, or -1 if the file has none.
	Freq  int
	Value Value
	// Payload is the value as a DUMP payload; see ReadOptions.Payloads.
	Payload []byte
	// Begun says that the beginning of the value has already gone to ReadOptions.Pieces or LongString.
	Begun bool
	// More says that this is a piece for ReadOptions.Pieces, and that the value continues in the next ItemKey.
	More bool
}

// Put stores an ItemKey in db, with its deadline and eviction metadata. If the key already exists, Put leaves it
// unchanged and returns the zero Entry.
func (it *Item) Put(db *store.DB, hash uint64) (store.Entry, error) {
	if db.Find(it.Key, hash).Exists() {
		return store.Entry{}, nil
	}
	at := it.ExpireAt
	if it.More {
		at = store.NoExpire // Extend sets the deadline at the end, so the key cannot expire half loaded.
	}
	e, err := it.Value.Put(db, it.Key, hash, at)
	if err == nil && !it.More {
		it.age(e)
	}
	return e, err
}

// Extend adds a further piece of the value to the key that Put has created. It returns the zero Entry if the key is
// gone.
func (it *Item) Extend(db *store.DB, hash uint64) (store.Entry, error) {
	e := db.Find(it.Key, hash)
	if !e.Exists() || e.Type() != it.Value.kind.Type() {
		return store.Entry{}, nil
	}
	e, err := it.Value.Extend(db, e)
	if err == nil && !it.More {
		e = db.SetExpire(e, it.ExpireAt)
		it.age(e)
	}
	return e, err
}

func (it *Item) age(e store.Entry) {
	if it.Idle >= 0 {
		e.SetIdle(uint32(min(it.Idle, math.MaxUint32)))
	}
	if it.Freq >= 0 {
		e.SetFreq(uint8(it.Freq))
	}
}

// Reader parses an RDB file item by item, decompressing it if it is compressed as a whole. It reads ahead, possibly
// past the end of the RDB data.
type Reader struct {
	in input
	o  ReadOptions
	// lacking is an unsupported feature that the next key requires, or empty.
	lacking string
	db      int
	stage   stage
	zeroSum bool
	// large is the key and metadata of the value being read. If the value is delivered in pieces (see ReadOptions.Pieces),
	// each piece's Item starts as a copy of large.
	large Item

	// wanted is Extraction.Wanted, or nil. payload is the buffer for the payloads of the wanted keys.
	wanted  func(db int, key []byte) bool
	payload []byte

	// opaqueTypes lists the type names from the file's AuxOpaqueTypes field.
	opaqueTypes []string
	// envelope is the decompressor that feeds r.in if the whole file is compressed, and otherwise nil.
	envelope *envelope.Reader
}

// stage is how far a Reader has come.
type stage uint8

const (
	stageHeader stage = iota
	stageItems
	stageEnd
)

// NewReader makes a Reader of a file or a stream.
func NewReader(r io.Reader, o ReadOptions) *Reader {
	if o.AnyOpaque {
		o.Opaque = anyOpaque
	}
	return &Reader{in: input{r: r, checksum: !o.IgnoreChecksum, opaque: o.Opaque, room: o.Room}, o: o}
}

// Begin reads the header, unless it has been read. Next calls it implicitly.
func (r *Reader) Begin() error {
	if r.stage != stageHeader {
		return nil
	}
	h, err := r.header()
	if err != nil {
		return err
	}
	magic := string(h[:len(magicRedis)])
	if magic != magicRedis && magic != magicValkey {
		return &ForeignError{Reason: fmt.Sprintf("the signature %q is no data file's", h), Header: true}
	}
	v := Version(0)
	for _, c := range h[len(magic):] {
		if c < '0' || c > '9' {
			v = 0
			break
		}
		v = v*10 + Version(c-'0')
	}
	switch r.in.version = v; {
	case v == 0 || (magic == magicRedis) != (v <= foreignMax):
		reason := fmt.Sprintf("version %d of the format, in a file that begins with %s", v, magic)
		return &ForeignError{Reason: reason, Header: true}
	case !v.Accepted(r.o.Relaxed):
		return &ForeignError{Header: true, Reason: fmt.Sprintf("RDB version %d is newer than those of Redis 8.12 and "+
			"Valkey 9.2: valkey-check-rdb tells whether it loads with rdb-version-check relaxed", v)}
	}
	r.stage = stageItems
	return nil
}

// Version returns the version in the header. It is valid after Begin or the first Next.
func (r *Reader) Version() Version { return r.in.version }

// Offset returns how many bytes of the uncompressed stream have been consumed.
func (r *Reader) Offset() int64 { return r.in.offset() }

// Ended reports whether the end of the data was seen, though the checksum may be missing or wrong.
func (r *Reader) Ended() bool { return r.stage == stageEnd }

// Unsummed reports, after the end, that the file was written without a checksum.
func (r *Reader) Unsummed() bool { return r.zeroSum }

// Next returns the next item, or io.EOF after the last one if the checksum is right. Any other error is a
// *CorruptError, a *ForeignError, an *UnsupportedError, or an error of the stream. A truncated stream wraps
// io.ErrUnexpectedEOF.
func (r *Reader) Next() (Item, error) {
	it := Item{Kind: ItemKey, ExpireAt: store.NoExpire, Idle: -1, Freq: -1}
	if err := r.Begin(); err != nil {
		return it, err
	}
	for r.stage == stageItems {
		code, err := r.in.byte()
		if err != nil {
			return it, err
		}
		done := false
		if code < opSlotImport {
			done, err = r.keyOrOpcode(&it, Type(code))
		} else {
			done, err = r.op(&it, code)
		}
		if done || err != nil {
			it.DB, it.End = r.db, r.Offset()
			return it, err
		}
	}
	return it, io.EOF
}

// piece passes the elements read so far to ReadOptions.Pieces, if set, and empties v. end becomes the piece's Item.End.
func (r *Reader) piece(v *Value, end int64) error {
	if r == nil || r.o.Pieces == nil {
		return nil
	}
	if !r.large.Begun {
		r.large.Key = bytes.Clone(r.large.Key) // The key must outlive its input buffer, which may be reused.
	}
	it := r.large
	it.Value, it.End = *v, end
	err := r.o.Pieces(it)
	v.elements = r.in.elements(len(v.elements))
	v.offset = r.in.offset()
	r.large.Begun = true
	return err
}

// Reuse takes back the element slice of a value that is no longer needed, to use it for a later value.
func (r *Reader) Reuse(v *Value) {
	if v.elements != nil {
		clear(v.elements)
		r.in.reusable, v.elements = append(r.in.reusable, v.elements[:0]), nil
	}
}

func (r *Reader) foreign(format string, args ...any) error {
	return &ForeignError{Offset: r.in.offset(), Reason: fmt.Sprintf(format, args...)}
}

// key reads a key and its value.
func (r *Reader) key(it *Item, t Type) (err error) {
	it.Form = t
	if _, ok := r.in.version.meaningOf(t); !ok {
		return r.in.unknown(t)
	}
	if it.Key, err = r.in.text(); err != nil {
		return err
	}
	if t == TypeString {
		err = r.stringValue(it)
	} else if t == TypeModule2 && r.o.Payloads {
		it.Value, it.Payload, err = r.in.valueWithPayload(t, r.o.Kinds)
	} else if t == TypeModule2 && r.o.WholeModules {
		it.Value, err = r.in.value(t, r.o.Kinds, nil)
	} else {
		r.large = *it
		r.large.DB, r.large.More = r.db, true
		it.Value, err = r.in.value(t, r.o.Kinds, r)
		it.Key, it.Begun = r.large.Key, r.large.Begun
	}
	r.in.extra = nil
	if err == nil && r.lacking == "" {
		return nil
	}
	if err == nil {
		err = &UnsupportedError{Feature: r.lacking, Passed: true}
	}
	if refusal, ok := errors.AsType[*UnsupportedError](err); ok {
		refusal.Key = it.Key
		refusal.DB = r.db
		r.lacking = ""
	}
	return err
}

// aux reads an auxiliary field, and reports whether that yields an item.
func (r *Reader) aux(it *Item) (done bool, err error) {
	var text []byte
	name, err := r.in.text()
	if err == nil {
		text, err = r.in.text()
	}
	switch string(name) {
	case auxExtra:
		r.in.extra = bytes.Clone(text) // The text must outlive its block, which may be reused.
		return false, err
	case AuxOpaqueTypes:
		r.opaqueTypes = strings.Fields(string(text))
	}
	it.Kind = ItemAux
	it.Name, it.Text = name, text
	return true, err
}

// op reads what follows an opcode, and reports whether that yields an item.
func (r *Reader) op(it *Item, code byte) (done bool, err error) {
	in := &r.in
	switch code {
	case opExpire, opExpireMs, opIdle, opFreq:
		return false, r.prefix(it, code)
	case opSelectDB:
		it.Kind = ItemSelectDB
		return true, r.selectDB()
	case opResizeDB:
		it.Kind = ItemResizeDB
		if it.Keys, err = in.count(); err == nil {
			it.Volatile, err = in.count()
		}
		return true, err
	case opAux:
		return r.aux(it)
	case opFunction:
		it.Kind = ItemFunction
		it.Text, err = in.text()
		return true, err
	case opFunctionPreGA:
		return false, r.foreign("functions in the form of a release candidate of Redis 7")
	case opModuleAux:
		return r.moduleAux(it)
	case opSlotInfo:
		return false, in.counts(3) // The slot and its counts of keys and of keys with a deadline are only hints.
	case opSlotImport: // Redis's opKeyMeta has the same number.
		switch {
		case in.version.Foreign():
			return false, r.keyMeta()
		case in.version < V80:
			return false, in.unknown(Type(code))
		}
		return false, r.slotImport()
	}
	return false, r.end()
}

func (r *Reader) skipped(format, name string) {
	if r.o.Skipped != nil {
		r.o.Skipped(fmt.Sprintf(format, name))
	}
}

func (r *Reader) keyMeta() error {
	optional, required, err := r.in.keyMeta()
	if optional != "" && err == nil {
		r.skipped("optional key metadata of the module class %q", optional)
	}
	if required != "" {
		r.lacking = requiredMeta(required)
	}
	return err
}

// prefix reads a deadline, idle time or access counter that precedes a key.
func (r *Reader) prefix(it *Item, code byte) error {
	switch code {
	case opExpire:
		b, err := r.in.take(4)
		if err != nil {
			return err
		}
		it.ExpireAt = int64(int32(binary.LittleEndian.Uint32(b))) * 1000
	case opExpireMs:
		b, err := r.in.take(8)
		if err != nil {
			return err
		}
		it.ExpireAt = int64(binary.LittleEndian.Uint64(b))
	case opIdle:
		n, err := r.in.count()
		if err != nil {
			return err
		}
		it.Idle = int64(min(n, 1<<62))
	case opFreq:
		n, err := r.in.byte()
		if err != nil {
			return err
		}
		it.Freq = int(n)
	}
	return nil
}

// databaseMax is the highest database number accepted; the configuration cannot allow more.
const databaseMax = 1<<31 - 1

func (r *Reader) selectDB() error {
	n, err := r.in.count()
	if err == nil && n > databaseMax {
		err = r.in.corrupt("database %d", n)
	}
	r.db = int(n)
	return err
}

// end finishes the file after opEOF, and verifies its checksum.
func (r *Reader) end() error {
	r.stage = stageEnd
	if !r.in.version.Summed() {
		return r.endEnvelope()
	}
	sum := r.in.sumUp()
	r.in.checksum = false
	b, err := r.in.take(tailBytes)
	if err != nil {
		return err
	}
	told := binary.LittleEndian.Uint64(b)
	r.zeroSum = told == 0
	if told != 0 && !r.o.IgnoreChecksum && told != sum {
		return r.in.corruptBy(CorruptChecksum, "the checksum is %016x, the file says %016x", sum, told)
	}
	return r.endEnvelope()
}
