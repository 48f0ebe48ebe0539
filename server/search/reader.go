package search

import (
	"strings"

	"valkey/server/search/plan"
	"valkey/server/search/schema"
	"valkey/store"
	"valkey/store/hashes"
	"valkey/store/json"
	"valkey/store/json/path"
)

// Value is a field of a document in a result.
type Value struct{ Name, Text string }

// selector names a field of a hash, or values in a JSON document.
type selector struct {
	name string
	raw  []byte     // the same
	path *path.Path // nil for a hash, and for a name that is no path
}

func newSelector(s *schema.Schema, name string) selector {
	sel := selector{name: name, raw: []byte(name)}
	if s.JSON {
		if p := path.Compile(sel.raw); p.Err() == nil {
			sel.path = p
		}
	}
	return sel
}

// reader takes values out of the keyspace. The engine lock guards it, and what it returns is good until its next call
// or the next write.
type reader struct {
	finder          path.Finder
	scratch, joined []byte
	values          []byte
}

// indexed returns the values of a schema's fields as a batch takes them, and the earliest time at which one of them or
// the key may expire. Fields whose time has passed are left out.
func (r *reader) indexed(ix *Index, en store.Entry, nowMs int64) (values []byte, deadline int64) {
	if cap(r.values) > bufferKept {
		*r = reader{}
	}
	r.values, deadline = r.values[:0], en.ExpireAt()
	if !ix.Schema.JSON {
		lastsUntil, _ := hashes.Of(en.Value()).Survivor(nowMs)
		deadline = earlier(deadline, lastsUntil)
	}
	for i, f := range ix.Schema.Fields {
		var value []byte
		if ix.Schema.JSON {
			value = r.indexedJSON(f, r.find(en, &ix.selectors[i]))
		} else if field, ok := hashes.Of(en.Value()).Find(ix.selectors[i].raw); ok && !field.Past(nowMs) {
			value, deadline = field.Value, earlier(deadline, field.Deadline)
		}
		r.values = plan.AppendValue(r.values, value)
	}
	return r.values, deadline
}

// earlier returns the earlier of a document's deadline and a field's.
func earlier(document, field int64) int64 {
	if field != hashes.NoDeadline && (document == noDeadline || field < document) {
		return field
	}
	return document
}

func (r *reader) find(en store.Entry, sel *selector) []json.Value {
	if sel.path == nil {
		return nil
	}
	hits, _ := r.finder.Find(sel.path, json.Of(en.Value())) // a path that does not fit the document finds nothing
	return hits
}

// indexedJSON turns what a path has found into the value of a field. Several values, and the elements of an array, are
// several tags, or one text. A number or a vector has only one value, so that several do not fit.
func (r *reader) indexedJSON(f *schema.Field, hits []json.Value) []byte {
	between := byte(',')
	switch f.Type {
	case schema.Tag:
		between = f.Separator
	case schema.Text:
		between = ' '
	case schema.Numeric, schema.Vector:
	}
	r.joined = r.joined[:0]
	for _, v := range hits {
		if v.Type() != json.Array || f.Type == schema.Vector {
			r.join(v, between)
			continue
		}
		for _, element := range v.Elements {
			r.join(element, between)
		}
	}
	return r.joined
}

func (r *reader) join(v json.Value, between byte) {
	if v.Type() == json.Null {
		return
	}
	if len(r.joined) > 0 {
		r.joined = append(r.joined, between)
	}
	r.appendText(v)
}

// appendText adds a string as it is, and any other value as JSON.
func (r *reader) appendText(v json.Value) {
	if v.Type() == json.String {
		r.joined = append(r.joined, v.Text(&r.scratch)...)
	} else {
		r.joined = v.AppendJSON(r.joined)
	}
}

// text returns a field of a document for a result.
func (r *reader) text(en store.Entry, sel *selector, nowMs int64) (text string, ok bool) {
	if en.Type() == store.Hash {
		field, ok := hashes.Of(en.Value()).Find(sel.raw)
		if !ok || field.Past(nowMs) {
			return "", false
		}
		return string(field.Value), true
	}
	hits := r.find(en, sel)
	if r.joined = r.joined[:0]; len(hits) == 1 && sel.name != wholeDocument {
		r.appendText(hits[0])
		return string(r.joined), true
	}
	var all []string
	for _, v := range hits {
		all = append(all, string(v.AppendJSON(nil)))
	}
	return strings.Join(all, ","), len(hits) > 0
}

// wholeDocument names a JSON document as a field of itself.
const wholeDocument = "$"

// all appends every field of a hash, or a JSON document as one value.
func (r *reader) all(values []Value, en store.Entry, nowMs int64) []Value {
	if en.Type() != store.Hash {
		return append(values, Value{wholeDocument, string(json.Of(en.Value()).AppendJSON(nil))})
	}
	for e := range hashes.Of(en.Value()).Each {
		if field := (hashes.Field{Value: e.Value, Deadline: e.Deadline}); !field.Past(nowMs) {
			values = append(values, Value{string(e.Key), string(e.Value)})
		}
	}
	return values
}
