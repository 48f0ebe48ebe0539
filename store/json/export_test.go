package json

import (
	"fmt"
	"math/rand/v2"

	"valkey/store"
)

// ChangeAtRandom is kindtest.Subject.Change.
func ChangeAtRandom(ed *store.Edit, want []store.Element, r *rand.Rand) []store.Element {
	if len(want) > 0 && r.IntN(4) > 0 { // Skip most changes, since the test's time grows with their number.
		return want
	}
	m := &model{typ: Array + Type(r.IntN(2))}
	if len(want) == 0 {
		new(Editor).Set(ed, nil, m.value())
	} else {
		m = modelOf(want)
		m.change(new(Editor), ed, r, 12)
	}
	return m.elements(nil, store.Element{}, 0)
}

// ArrayElement is kindtest.Subject.Big.
func ArrayElement(i int) store.Element {
	if i == 0 {
		return store.Element{Value: packedZeros[Array]}
	}
	return store.Element{Tag: elementItems, Value: appendString(nil, fmt.Appendf(nil, "%040d", i))}
}

// SampleOfNodes returns a payload of encoding version 0, and its elements.
func SampleOfNodes() ([]byte, []store.Element) {
	m := &model{typ: Object, children: []*model{
		{name: "a", typ: Array, children: []*model{{text: "null"}, {typ: Bool, text: "true"}, {typ: Integer, text: "-7"}}},
		{name: "b\n", typ: Number, text: "2.5"},
		{name: "c", typ: String, text: `"`},
	}}
	return nodes(codeObject, 3, codePair, "a", codeArray, 3, codeNull, codeBool, "1", codeInteger, -7,
		codePair, "b\n", codeDouble, 2.5, codePair, "c", codeString, `"`), m.elements(nil, store.Element{}, 0)
}
