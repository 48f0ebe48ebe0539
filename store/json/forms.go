package json

import (
	"math"
	"strconv"

	"valkey/store"
)

// textForm is what valkey-json and RedisJSON 2 write: one string, the text of the document.
var textForm = store.Form{
	Code: store.ModuleCode, Module: store.NewModuleID(store.JSON.String(), 3),
	Write: func(w store.PartWriter, v store.Value) {
		text := Of(v).AppendJSON(v.Scratch[:0])
		store.ModuleWriter{To: w}.String(text)
		v.Scratch = reuse(text)
	},
	Head: func(w store.PartWriter, v store.Value) { store.ModuleWriter{To: w}.BeginString(Of(v).TextLen()) },
	Part: func(w store.PartWriter, e *store.Element) { w.Raw(e.Value) },
	Read: func(from store.PartReader, add func(store.Element) error) error {
		r := store.ModuleReader{From: from}
		return readText(&r, r.String(), add)
	},
}

// indexedForm is what the previews of RedisJSON 2 write: the text, a flag and, if that is set, two strings that name a
// search index.
var indexedForm = store.Form{
	Code: store.ModuleCode, Module: store.NewModuleID(store.JSON.String(), 2),
	Read: func(from store.PartReader, add func(store.Element) error) error {
		r := store.ModuleReader{From: from}
		text := r.String()
		if r.Unsigned() > 0 {
			_, _ = r.String(), r.String()
		}
		return readText(&r, text, add)
	},
}

// nodesForm is what RedisJSON 1 writes: each value as a type code followed by its content.
var nodesForm = store.Form{
	Code: store.ModuleCode, Module: store.NewModuleID(store.JSON.String(), 0),
	Read: func(from store.PartReader, add func(store.Element) error) error {
		r := store.ModuleReader{From: from}
		return readText(&r, appendNode(nil, &r, 0), add)
	},
}

// Forms returns the module's encoding versions 3, 2 and 0.
func (Kind) Forms() []store.Form { return []store.Form{textForm, indexedForm, nodesForm} }

// Form returns encoding version 3, the only one that is written.
func (Kind) Form(store.Value, int) store.Form { return textForm }

// readText parses text read from r and emits the document's elements. The configured limits are not applied, since the
// document has been stored before.
func readText(r *store.ModuleReader, text []byte, add func(store.Element) error) error {
	if r.Err != nil {
		return r.Err
	}
	p := Parser{Lenient: true}
	doc, err := p.Parse(text, DepthMax)
	if err != nil {
		return r.From.Corrupt(err.Error())
	}
	return eachPart(store.Element{Tag: elementRoot}, doc.b, 0, add)
}

// The type codes in the RDB encoding of RedisJSON 1; see nodesForm.
const (
	codeNull = 1 << iota
	codeString
	codeDouble
	codeInteger
	codeBool   // the string "0" or "1"
	codeObject // a count, then that many pairs
	codeArray  // a count, then that many values
	codePair   // a name and a value
)

// appendNode reads a value in nodesForm and appends it as JSON text. It allocates only for data actually read, never
// for an announced count.
func appendNode(b []byte, r *store.ModuleReader, depth int) []byte {
	switch code := r.Unsigned(); code {
	case codeNull:
		return append(b, "null"...)
	case codeString:
		return AppendQuoted(b, r.String())
	case codeInteger:
		return strconv.AppendInt(b, r.Signed(), 10)
	case codeDouble:
		f := r.Double()
		expect(r, !math.IsNaN(f) && !math.IsInf(f, 0), ErrRange.Error())
		return AppendFloat(b, f)
	case codeBool:
		digit := string(r.String())
		expect(r, digit == "0" || digit == "1", "a boolean is neither 0 nor 1")
		return strconv.AppendBool(b, digit == "1")
	case codeArray:
		return append(appendNodes(append(b, '['), r, Array, depth+1), ']')
	case codeObject:
		return append(appendNodes(append(b, '{'), r, Object, depth+1), '}')
	default:
		expect(r, false, "a JSON value has the unknown code "+strconv.FormatUint(code, 10))
		return b
	}
}

func appendNodes(b []byte, r *store.ModuleReader, typ Type, depth int) []byte {
	expect(r, depth <= DepthMax, ErrDepth.Error())
	for i, n := uint64(0), r.Unsigned(); i < n && r.Err == nil; i++ {
		if i > 0 {
			b = append(b, ',')
		}
		if typ == Object {
			expect(r, r.Unsigned() == codePair, "a member of an object has no name")
			b = append(AppendQuoted(b, r.String()), ':')
		}
		b = appendNode(b, r, depth)
	}
	return b
}

func expect(r *store.ModuleReader, ok bool, reason string) {
	if !ok && r.Err == nil {
		r.Err = r.From.Corrupt(reason)
	}
}

// Commands emits a single JSON.SET.
func (Kind) Commands(key []byte, all []store.Element, emit func(argv ...[]byte)) {
	var p printer
	for _, e := range all {
		p.add(e)
	}
	p.closeTo(0)
	emit([]byte("JSON.SET"), key, []byte("."), p.text)
}
