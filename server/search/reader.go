package search

import (
	"bytes"
	"strings"

	"valkey/internal/clock"
	"valkey/server/search/plan"
	"valkey/server/search/schema"
	"valkey/store"
	"valkey/store/block"
	"valkey/store/hashes"
	"valkey/store/json"
	"valkey/store/json/path"
)

// Value is a field of a document in a result.
type Value struct{ Name, Text string }

// selector names a field of a hash, or values in a JSON document.
type selector struct {
	name string
	// raw is name as bytes, so that a lookup need not convert it.
	raw []byte
	// path is nil in an index of hashes, and for a name that is not a valid JSON path.
	path *path.Path
}

func newSelector(s *schema.Schema, name string, paths path.Reading) selector {
	sel := selector{name: name, raw: []byte(name)}
	if !s.JSON {
		return sel
	}
	p := path.Compile(sel.raw, paths)
	for _, other := range []path.Reading{path.AsValkey, path.AsRedis} {
		// An index must load whether the module acts as RediSearch or as valkey-search, so try both path syntaxes.
		if p.Err() != nil {
			p = path.Compile(sel.raw, other)
		}
	}
	if p.Err() == nil {
		sel.path = p
	}
	return sel
}

// newSelectors returns a selector for each field of the schema, followed by one for its ScoreField if it has one.
func newSelectors(s *schema.Schema, paths path.Reading) (selectors []selector, err error) {
	for _, f := range s.Fields {
		selectors = append(selectors, newSelector(s, f.Identifier, paths))
	}
	if s.ScoreField != "" {
		selectors = append(selectors, newSelector(s, s.ScoreField, paths))
	}
	for _, sel := range selectors {
		if s.JSON && sel.path == nil {
			return nil, errPath(sel.name)
		}
	}
	return selectors, nil
}

// reader extracts field values from keys. The engine lock guards it. A returned slice is valid until the reader's next
// call or the next write to the keyspace.
type reader struct {
	finder          path.Finder
	scratch, joined []byte
	values          []byte
	digits          block.Digits
}

// indexed returns the values of the schema's fields in en, encoded for Batch.Set, and the earliest time at which the
// key or one of those fields may expire. Expired fields are left out.
func (r *reader) indexed(ix *Index, en store.Entry, nowMs clock.Wall) (values []byte, deadline int64) {
	if cap(r.values) > bufferKept {
		*r = reader{}
	}
	r.values, deadline = r.values[:0], en.ExpireAt()
	if !ix.Schema.JSON {
		lastsUntil, _ := hashes.Of(en.Value()).Survivor(nowMs.Ms())
		deadline = earlier(deadline, lastsUntil)
	}
	for i := range ix.selectors {
		value, expiry := r.value(ix, i, en, nowMs)
		r.values, deadline = plan.AppendValue(r.values, value), earlier(deadline, expiry)
	}
	return r.values, deadline
}

// value returns the value that ix.selectors[selector] finds in en, or nil if there is none, and the value's expiry
// time.
func (r *reader) value(ix *Index, selector int, en store.Entry, nowMs clock.Wall) (value []byte, deadline int64) {
	sel := &ix.selectors[selector]
	if ix.Schema.JSON {
		f := &scoreField
		if selector < len(ix.Schema.Fields) {
			f = ix.Schema.Fields[selector]
		}
		return r.indexedJSON(f, r.find(en, sel)), hashes.NoDeadline
	}
	field, ok := hashes.Of(en.Value()).Find(sel.raw, &r.digits)
	if !ok || field.Past(nowMs.Ms()) {
		return nil, hashes.NoDeadline
	}
	return orEmpty(field.Value), field.Deadline
}

// scoreField stands in for a schema's ScoreField, so that its value is read like a NUMERIC field.
var scoreField = schema.Field{Type: schema.Numeric}

func orEmpty(value []byte) []byte {
	if value == nil {
		return []byte{}
	}
	return value
}

// sortKey returns the value of field f in en, in the form that is indexed. If a JSON path finds several numbers, it
// returns the first.
func (r *reader) sortKey(ix *Index, f *schema.Field, en store.Entry, nowMs clock.Wall) (key string, ok bool) {
	value, _ := r.value(ix, f.Number, en, nowMs)
	if ix.Schema.JSON && f.Type == schema.Numeric {
		value, _, _ = bytes.Cut(value, []byte{plan.Between})
	}
	return string(value), value != nil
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

// indexedJSON joins the hits of a JSON path into the value to index for f. Several hits, and the elements of an array,
// become several tags, texts, numbers or geo points. For a VECTOR field, each array is one vector, while plain numbers
// are the elements of a single vector. A null counts as no value, and an empty array as an empty value.
func (r *reader) indexedJSON(f *schema.Field, hits []json.Value) []byte {
	between := byte(plan.Between)
	switch {
	case f.Type == schema.Tag:
		between = f.Separator
	case f.Type == schema.Vector && len(hits) > 0 && hits[0].Type() != json.Array && hits[0].Type() != json.Null:
		between = ','
	}
	r.joined = r.joined[:0]
	found := false
	for _, v := range hits {
		found = found || v.Type() != json.Null
		if v.Type() != json.Array || f.Type == schema.Vector {
			r.join(v, between)
			continue
		}
		for _, element := range v.Elements {
			r.join(element, between)
		}
	}
	if !found {
		return nil
	}
	return orEmpty(r.joined[:max(len(r.joined)-1, 0)])
}

// join appends v to r.joined, followed by the separator behind. It skips a null.
func (r *reader) join(v json.Value, behind byte) {
	if v.Type() != json.Null {
		r.appendText(v)
		r.joined = append(r.joined, behind)
	}
}

// appendText appends v to r.joined: a string without quotes, and any other value as JSON.
func (r *reader) appendText(v json.Value) {
	if v.Type() == json.String {
		r.joined = append(r.joined, v.Text(&r.scratch)...)
	} else {
		r.joined = v.AppendJSON(r.joined)
	}
}

// text returns the value that sel finds in en, formatted for a query's reply. If a JSON path finds several values,
// valkey-search returns them all; RediSearch returns only the first, unless req.Arrays is set.
func (r *reader) text(req *Request, en store.Entry, sel *selector, nowMs clock.Wall) (text string, ok bool) {
	if en.Type() == store.Hash {
		field, ok := hashes.Of(en.Value()).Find(sel.raw, &r.digits)
		if !ok || field.Past(nowMs.Ms()) {
			return "", false
		}
		return string(field.Value), true
	}
	hits := r.find(en, sel)
	if req.Query.Redis && !req.Arrays {
		hits = hits[:min(len(hits), 1)]
	}
	r.joined = r.joined[:0]
	if len(hits) == 1 && sel.name != wholeDocument && !req.Arrays {
		r.appendText(hits[0])
		return string(r.joined), true
	}
	var all []string
	for _, v := range hits {
		all = append(all, string(v.AppendJSON(nil)))
	}
	return bracket(strings.Join(all, ","), req.Arrays), len(hits) > 0
}

func bracket(elements string, array bool) string {
	if array {
		return "[" + elements + "]"
	}
	return elements
}

// wholeDocument is the field name under which a result holds an entire JSON document.
const wholeDocument = "$"

// all appends every field of a hash, or a JSON document as one value.
func (r *reader) all(values []Value, en store.Entry, nowMs clock.Wall, array bool) []Value {
	if en.Type() != store.Hash {
		return append(values, Value{wholeDocument, bracket(string(json.Of(en.Value()).AppendJSON(nil)), array)})
	}
	for e := range hashes.Of(en.Value()).Each {
		if field := (hashes.Field{Value: e.Value, Deadline: e.Deadline}); !field.Past(nowMs.Ms()) {
			values = append(values, Value{string(e.Key), string(e.Value)})
		}
	}
	return values
}
