package json

import (
	stdjson "encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"valkey/store"
)

// model is a JSON value as a plain tree.
type model struct {
	typ Type
	// text is the bytes of a string, or the JSON text of another scalar.
	text string
	// name is set if the value is an object member.
	name     string
	children []*model
}

func quote(s string) string {
	b, _ := stdjson.Marshal(s)
	return string(b)
}

func (m *model) String() string {
	var parts []string
	for _, c := range m.children {
		if m.typ == Object {
			parts = append(parts, quote(c.name)+":"+c.String())
		} else {
			parts = append(parts, c.String())
		}
	}
	switch m.typ {
	case String:
		return quote(m.text)
	case Array:
		return "[" + strings.Join(parts, ",") + "]"
	case Object:
		return "{" + strings.Join(parts, ",") + "}"
	default:
		return m.text
	}
}

func mustParse(text string) Value {
	v, err := new(Parser).Parse([]byte(text), DepthMax)
	if err != nil {
		panic(fmt.Sprintf("%.100s: %v", text, err))
	}
	return v
}

func (m *model) value() Value { return mustParse(m.String()) }

// generate makes a random value that contains about size values.
func generate(r *rand.Rand, size int) *model {
	if size > 1 {
		m := &model{typ: Array + Type(r.IntN(2))}
		share := 1 + r.IntN(2)*r.IntN(size)
		for size--; size > 0; {
			n := min(size, 1+r.IntN(share))
			c := generate(r, n)
			c.name = fmt.Sprintf("k%d\t%d", r.IntN(1<<30), size)
			m.children, size = append(m.children, c), size-n
		}
		return m
	}
	switch typ := Type(r.IntN(7)); typ {
	case Null:
		return &model{text: "null"}
	case Bool:
		return &model{typ: typ, text: strconv.FormatBool(r.IntN(2) == 0)}
	case Integer:
		return &model{typ: typ, text: strconv.FormatInt(int64(r.Uint64())>>r.IntN(64), 10)}
	case Number:
		return &model{typ: typ, text: "-1." + strings.Repeat("5", 1+r.IntN(2)*r.IntN(40))}
	case String:
		return &model{typ: typ, text: generateText(r)}
	default:
		return &model{typ: typ}
	}
}

func generateText(r *rand.Rand) string {
	unit := []string{"a", "é", "x\"\n", "\x01bcdefghijk"}[r.IntN(4)]
	return strings.Repeat(unit, r.IntN([]int{4, 4, 4, 4, 4, 4, 80, 400}[r.IntN(8)]))
}

// pick descends to a random value, and returns it with its parent and its path from the root.
func (m *model) pick(r *rand.Rand) (parent, at *model, trail Trail) {
	for at = m; len(at.children) > 0 && r.IntN(3) > 0; {
		i := r.IntN(len(at.children))
		parent, at = at, at.children[i]
		if parent.typ == Object {
			trail = append(trail, Step{Name: []byte(at.name), Index: ByName})
		} else {
			trail = append(trail, Step{Index: i})
		}
	}
	return parent, at, trail
}

// change applies the same random change to a document and to its model. New values contain up to size values.
func (m *model) change(e *Editor, ed *store.Edit, r *rand.Rand, size int) {
	parent, at, trail := m.pick(r)
	fresh := generate(r, 1+r.IntN(2)*r.IntN(2)*r.IntN(size))
	var ok bool
	switch op := r.IntN(12); {
	case op < 2 && parent != nil:
		ok = e.Delete(ed, trail)
		parent.children = slices.DeleteFunc(parent.children, func(c *model) bool { return c == at })
	case at.typ < String || op == 2 && (parent != nil || r.IntN(20) == 0):
		ok = e.Set(ed, trail, fresh.value())
		fresh.name = at.name
		*at = *fresh
	case at.typ == String:
		more := generateText(r)
		ok = e.Extend(ed, trail, mustParse(quote(more)))
		at.text += more
	case at.typ == Object:
		fresh.name = strconv.FormatUint(r.Uint64(), 36)
		ok = e.Set(ed, append(trail, Step{Name: []byte(fresh.name), Index: ByName}), fresh.value())
		at.children = append(at.children, fresh)
	case op == 3:
		from := r.IntN(len(at.children) + 1)
		to := from + r.IntN(len(at.children)-from+1)
		ok = e.Remove(ed, trail, from, to)
		at.children = slices.Delete(at.children, from, to)
	default:
		if fresh.typ != Array {
			fresh = &model{typ: Array, children: []*model{fresh}}
		}
		i := r.IntN(len(at.children) + 1)
		ok = e.Insert(ed, trail, i, fresh.value())
		at.children = slices.Insert(at.children, i, fresh.children...)
	}
	if !ok {
		panic(fmt.Sprintf("a change at %v was refused", trail))
	}
}

// elements appends the elements that Kind.Walk must emit for m. e has the Tag, Key and Num for the first one.
func (m *model) elements(list []store.Element, e store.Element, depth int64) []store.Element {
	long := m.typ == String && len(m.text) > packedMax
	switch {
	case long || m.typ.Container():
		e.Value = packedZeros[m.typ]
	case m.typ == String:
		e.Value = appendString(nil, []byte(m.text))
	default:
		e.Value = m.value().b
	}
	list = append(list, e)
	if long {
		for piece := range slices.Chunk([]byte(m.text), pieceBytes) {
			list = append(list, store.Element{Tag: elementBytes, Num: depth, Value: piece})
		}
	}
	for _, c := range m.children {
		e = store.Element{Tag: elementItems, Num: depth}
		if m.typ == Object {
			e.Tag, e.Key = elementMember, []byte(c.name)
		}
		list = c.elements(list, e, depth+1)
	}
	return list
}

// modelOf is the inverse of elements.
func modelOf(list []store.Element) *model {
	var open []*model
	for _, e := range list {
		if e.Tag == elementBytes {
			open[e.Num].text += string(e.Value)
			continue
		}
		m := &model{typ: typeOf(e.Value), name: string(e.Key), text: string(contentOf(e.Value))}
		if m.typ < String {
			m.text = string(appendPacked(nil, e.Value))
		}
		if e.Tag != elementRoot {
			open = open[:e.Num+1]
			open[e.Num].children = append(open[e.Num].children, m)
		}
		open = append(open, m)
	}
	return open[0]
}
