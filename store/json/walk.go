package json

import (
	"errors"
	"slices"

	"valkey/store"
	"valkey/store/mem"
)

// The tags of a document's store.Elements, which build it from left to right. Each element except the root is appended
// to the string or container that is reached from the root by descending into the last item Num times, so the document
// is valid after every element.
const (
	elementRoot   = iota // Value is the packed root value.
	elementItems         // Value is packed array elements.
	elementMember        // Key is a member's name, and Value its packed value.
	elementBytes         // Value is more bytes of a string.
	elementText          // Value is the next piece of the document's JSON text; only snapshots emit this tag.
)

// pieceBytes is how many bytes of a long string go into one element, and pieceCost is what that element costs in a
// walk's budget.
const (
	pieceBytes = 1024
	pieceCost  = 8
)

// Walk emits one element for each value, in text order. A container is emitted empty, followed by its items; a long
// string is emitted empty, followed by its pieces. The cursor is the index of an element.
func (Kind) Walk(v store.Value, at uint64, n int, each func(store.Element)) uint64 {
	return uint64(trees{env: v.Env}.walk(v.Body, int(at), n, each))
}

func (t trees) walk(root []byte, at, n int, each func(store.Element)) (next int) {
	if len(root) == 0 {
		return 0
	}
	w := walker{trees: t, skip: at, budget: max(n, 1), each: each}
	w.value(store.Element{Tag: elementRoot}, root, 0)
	if at+w.handed >= t.elements(root) {
		return 0
	}
	return at + w.handed
}

type walker struct {
	trees
	// skip is the number of elements still to pass over before the cursor is reached.
	skip   int
	budget int
	handed int
	each   func(store.Element)
}

// skips passes over the next n elements if they all lie before the cursor, and reports whether it did.
func (w *walker) skips(n int) bool {
	if n > w.skip {
		return false
	}
	w.skip -= n
	return true
}

func (w *walker) hand(e store.Element, cost int) {
	w.each(e)
	w.handed++
	w.budget -= cost
}

// value walks v, which is nested at the given depth. e has the Tag, Key and Num for v's element.
func (w *walker) value(e store.Element, v []byte, depth int) {
	if w.skip > 0 && w.skips(w.elements(v)) {
		return
	}
	typ := typeOf(v)
	e.Value = v
	if isTree(v) || typ.Container() {
		e.Value = packedZeros[typ]
	}
	if !w.skips(1) {
		w.hand(e, 1)
	}
	switch {
	case isTree(v) && typ == String:
		w.pieces(rootOf(v), depth)
	case isTree(v):
		w.node(typ, rootOf(v), depth)
	case typ.Container():
		w.items(typ, contentOf(v), false, depth)
	}
}

func (w *walker) node(typ Type, r mem.Ref, depth int) {
	n, items := w.read(r)
	if w.skips(n.elements) {
		return
	}
	if n.height == 0 {
		w.items(typ, items, typ == Object, depth)
		return
	}
	for slot := 0; slot < len(items)/childBytes && w.budget > 0; slot++ {
		child, _ := childOf(items, slot)
		w.node(typ, child, depth)
	}
}

func (w *walker) items(typ Type, run []byte, numbered bool, depth int) {
	for len(run) > 0 && w.budget > 0 {
		if numbered {
			_, run = splitSerial(run)
		}
		e := store.Element{Tag: elementItems, Num: int64(depth)}
		var v []byte
		v, run = split(run)
		if typ == Object {
			e.Tag, e.Key = elementMember, contentOf(v)
			v, run = split(run)
		}
		w.value(e, v, depth+1)
	}
}

func (w *walker) pieces(root mem.Ref, depth int) {
	n, _ := w.read(root)
	piece, at := make([]byte, 0, pieceBytes), w.skip*pieceBytes
	for w.skip = 0; at < n.count && w.budget > 0; {
		for piece = piece[:0]; len(piece) < pieceBytes && at < n.count; {
			var p itemPath
			run, from := w.descend(&p, String, root, at)
			run = run[from:min(len(run), from+pieceBytes-len(piece))]
			piece, at = append(piece, run...), at+len(run)
		}
		w.hand(store.Element{Tag: elementBytes, Num: int64(depth), Value: piece}, pieceCost)
	}
}

// eachPart emits a JSON value in packed (single byte string) form as a few elements, none of them oversized. e supplies
// the Tag, Key and Num of the first element.
func eachPart(e store.Element, v []byte, depth int, add func(store.Element) error) error {
	e.Value = v
	if !oversized(v) {
		return add(e)
	}
	typ := typeOf(v)
	e.Value = packedZeros[typ]
	err := add(e)
	for rest := contentOf(v); len(rest) > 0 && err == nil; {
		e = store.Element{Tag: elementItems, Num: int64(depth)}
		switch {
		case typ == Object:
			v, rest = split(rest)
			e.Tag, e.Key = elementMember, contentOf(v)
			fallthrough
		case typ == Array && sizeOf(rest) > packedMax:
			v, rest = split(rest)
			err = eachPart(e, v, depth+1, add)
			continue
		case typ == Array:
			n := 0
			for n < len(rest) && n+sizeOf(rest[n:]) <= packedMax {
				n += sizeOf(rest[n:])
			}
			e.Value = rest[:n]
		default:
			e.Tag, e.Value = elementBytes, rest[:min(len(rest), leafBytesMax)]
		}
		rest, err = rest[len(e.Value):], add(e)
	}
	return err
}

var (
	errMisplaced = errors.New("a part of a JSON document belongs nowhere")

	// lastSteps is a preallocated Trail that descends into the last item at every level. It is long enough for the depth
	// of most elements.
	lastSteps = slices.Repeat(Trail{{Index: last}}, 128)
)

// Add adds an element.
func (Kind) Add(ed *store.Edit, e store.Element) error {
	v := ed.Value()
	if (e.Tag == elementRoot) != (len(v.Body) == 0) {
		return errMisplaced
	}
	editor := Editor{buf: v.Scratch[:0]}
	defer func() { v.Scratch = editor.buf }()
	if e.Tag == elementRoot {
		editor.Set(ed, nil, Value{b: e.Value})
		return nil
	}
	trail := lastSteps
	if int(e.Num) > len(trail) {
		trail = slices.Repeat(trail[:1], int(e.Num))
	}
	c := change{typ: Array, from: end, to: end, name: e.Key, data: e.Value}
	if e.Tag == elementMember {
		c.typ = Object
	} else if e.Tag == elementBytes {
		c.typ = String
	}
	if !editor.change(ed, trail[:e.Num], c) {
		return errMisplaced
	}
	return nil
}

// printer turns elements into text.
type printer struct {
	text []byte
	// closers is the stack of closing characters for the open containers and any open string.
	closers []byte
	// fresh says that the innermost open container is still empty, so its first item needs no comma.
	fresh bool
}

func (p *printer) add(e store.Element) {
	if e.Tag == elementBytes {
		p.text = appendEscaped(p.text, e.Value)
		return
	}
	for rest := e.Value; len(rest) > 0; {
		p.closeTo(int(e.Num) + 1)
		if e.Tag != elementRoot && !p.fresh {
			p.text = append(p.text, ',')
		}
		if e.Tag == elementMember {
			p.text = append(AppendQuoted(p.text, e.Key), ':')
		}
		var v []byte
		v, rest = split(rest)
		p.text = appendPacked(p.text, v)
		// Leave an empty string or container open, since later elements may fill it.
		if p.fresh = typeOf(v) >= String && len(contentOf(v)) == 0; p.fresh {
			closer := len(p.text) - 1
			p.closers, p.text = append(p.closers, p.text[closer]), p.text[:closer]
		}
	}
}

// closeTo closes the innermost open string or containers until only n remain open.
func (p *printer) closeTo(n int) {
	for i := len(p.closers) - 1; i >= n; i-- {
		p.text = append(p.text, p.closers[i])
		p.closers = p.closers[:i]
		p.fresh = false
	}
}
