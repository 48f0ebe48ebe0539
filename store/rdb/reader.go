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

// ReadOptions say what is accepted; the zero value is the strictest.
type ReadOptions struct {
	Relaxed        bool // try versions of the future, as rdb-version-check relaxed
	IgnoreChecksum bool
	// Kinds are the kinds of values that are made, beside strings.
	Kinds *store.Kinds
	// Opaque, if any, tells the types of libraries whose values and data are taken. It needs Kinds.
	Opaque func(store.ModuleID) bool
	// AnyOpaque takes those of every library in its place, but for data that a server without it would skip.
	AnyOpaque bool
	// Pieces, if any, takes what has been read of a value that has many elements or bytes, and may end the reading by an
	// error. The item that Next returns has the rest.
	Pieces func(it Item) error
	// LongString, if any, says where the bytes go of a key's string that is longer than a block and not compressed. The
	// item that Next returns is then Begun, and has none of them.
	LongString func(it Item, size uint64) io.Writer
	// Skipped, if any, is told what is passed over: data of a module that is no key's value, in a few words.
	Skipped func(what string)
	// Importing, if any, is told of each import of slots that was under way.
	Importing func(SlotImport)
	// Payloads has each value of a module come whole, and also as Item.Payload.
	Payloads bool
	// WholeModules has them come whole without that.
	WholeModules bool
	// Commands says that the caller takes an ItemCommand. Otherwise one is ErrCommands.
	Commands bool
	// Room, if any, bounds the memory of the reading.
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
	ItemOpaqueAux // a library's own data, in Value
	ItemCommand   // to be run in DB, on the keys that have come so far
)

// Item is a piece of a file. Its slices are the caller's until Release; they hold on to the block that they lie in.
type Item struct {
	Kind ItemKind
	DB   int   // the database that is selected
	End  int64 // for Release: no later item refers to what lies before this offset

	Name, Text     []byte   // ItemAux: a field and its value; ItemFunction: Text is the code
	Keys, Volatile uint64   // ItemResizeDB: what the writer had; only a hint
	Argv           [][]byte // ItemCommand

	Key      []byte // ItemKey
	Form     Type   // how the value is written
	ExpireAt int64  // Unix ms, or store.NoExpire
	Idle     int64  // seconds, or -1
	Freq     int    // counter of uses, or -1
	Value    Value
	Payload  []byte // ItemKey: the value as DUMP gives it; see ReadOptions.Payloads
	Begun    bool   // ItemKey: Pieces or LongString has had the beginning of the value
	More     bool   // ItemKey, of Pieces: more of the value follows, from the next ItemKey on
}

// Put stores the key of an ItemKey in a database, with deadline and age. A key that is there already stays as it is,
// and the Entry returned is none.
func (it *Item) Put(db *store.DB, hash uint64) (store.Entry, error) {
	if db.Find(it.Key, hash).Exists() {
		return store.Entry{}, nil
	}
	at := it.ExpireAt
	if it.More {
		at = store.NoExpire // lest it expire half read
	}
	e, err := it.Value.Put(db, it.Key, hash, at)
	if err == nil && !it.More {
		it.age(e)
	}
	return e, err
}

// Extend adds to a key that Put has made what more there is of its value. It returns none if the key has gone.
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

// Reader takes a file apart, item by item, also one that is compressed as a whole. It reads ahead, also beyond the end
// of the file.
type Reader struct {
	in      input
	o       ReadOptions
	lacking string // a feature that the next key cannot do without, and this server lacks
	db      int
	stage   stage
	zeroSum bool
	large   Item // the head of the value that is being read, for its pieces

	opaqueTypes []string         // that the head lists
	envelope    *envelope.Reader // what in reads from, if the file is compressed as a whole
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

// Begin reads the header. Next does it if nobody else has.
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

// Version returns the version that the header tells, after Begin or the first Next.
func (r *Reader) Version() Version { return r.in.version }

// Offset returns how many bytes of the stream are used.
func (r *Reader) Offset() int64 { return r.in.offset() }

// Ended reports whether the end of the data was seen, though the checksum may be missing or wrong.
func (r *Reader) Ended() bool { return r.stage == stageEnd }

// Unsummed reports, after the end, that the file was written without a checksum.
func (r *Reader) Unsummed() bool { return r.zeroSum }

// Next returns the next item, or io.EOF behind the last when the checksum is right. Other errors are a *CorruptError,
// a *ForeignError, an *UnsupportedError, or those of the stream; one that ends too early wraps io.ErrUnexpectedEOF.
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

// piece gives away what has been read of a value, if somebody takes it. end is its Item.End.
func (r *Reader) piece(v *Value, end int64) error {
	if r == nil || r.o.Pieces == nil {
		return nil
	}
	if !r.large.Begun {
		r.large.Key = bytes.Clone(r.large.Key) // it outlasts its block
	}
	it := r.large
	it.Value, it.End = *v, end
	err := r.o.Pieces(it)
	v.elements = r.in.elements(len(v.elements))
	v.offset = r.in.offset()
	r.large.Begun = true
	return err
}

// Reuse takes back the elements of a value that is no longer needed, for a later one.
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

func (r *Reader) stringValue(it *Item) error {
	n, coded, err := r.in.length()
	if err != nil {
		return err
	}
	if coded || n <= blockBytes || r.o.LongString == nil {
		it.Value, err = r.in.stringBehind(n, coded)
		return err
	}
	it.DB, it.Begun = r.db, true
	for w := r.o.LongString(*it, n); n > 0 && err == nil; {
		var piece []byte
		if piece, err = r.in.take(min(n, blockBytes)); err == nil {
			n -= uint64(len(piece))
			_, err = w.Write(piece)
		}
	}
	return err
}

// aux reads a field, and reports whether that makes an item.
func (r *Reader) aux(it *Item) (done bool, err error) {
	var text []byte
	name, err := r.in.text()
	if err == nil {
		text, err = r.in.text()
	}
	switch string(name) {
	case auxExtra:
		r.in.extra = bytes.Clone(text) // it outlasts its block
		return false, err
	case AuxOpaqueTypes:
		r.opaqueTypes = strings.Fields(string(text))
	}
	it.Kind = ItemAux
	it.Name, it.Text = name, text
	return true, err
}

// op reads what follows an opcode, and reports whether that makes an item.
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
		return false, in.counts(3) // slot, keys, keys with a deadline: hints
	case opSlotImport: // and opKeyMeta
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

// prefix reads what stands before a key.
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

// databaseMax bounds the number of a database to what CONFIG allows to have.
const databaseMax = 1<<31 - 1

func (r *Reader) selectDB() error {
	n, err := r.in.count()
	if err == nil && n > databaseMax {
		err = r.in.corrupt("database %d", n)
	}
	r.db = int(n)
	return err
}

// end checks the checksum.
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
