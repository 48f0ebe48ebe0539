package plan

import (
	"bytes"
	"errors"
	"math"
	"slices"

	"github.com/RoaringBitmap/roaring/v2"

	"valkey/server/search/geo"
	"valkey/server/search/numeric"
	"valkey/server/search/schema"
	"valkey/server/search/text"
	"valkey/server/search/vector"
)

// Indexing a value grows the arena by at most growthMax bytes per byte of the value, plus spareBytes.
const (
	growthMax  = 64
	spareBytes = 512 << 10
)

// Between is the separator of the multiple numbers, geo points, texts or vectors that a JSON document has for one
// field.
const Between = text.ValueSeparator

// fit says how well the values of a document suit the types of their fields. A greater fit value is worse.
type fit uint8

const (
	fitting fit = iota
	// unusable means that a value has the form that its field requires, but cannot be indexed.
	unusable
	// malformed means that a value is not the number, point or vector of the right size that its field requires.
	malformed
)

func malformedUnless(fits bool) fit {
	if fits {
		return fitting
	}
	return malformed
}

// Apply makes the changes of a batch. A value that does not fit its field counts as a failure, and is left out. The
// other fields of its document are indexed, unless DropsMalformed applies.
func (x *Fields) Apply(b *Batch) {
	b.each(x.values, func(doc uint32, values [][]byte) {
		worst := x.setAll(doc, values != nil)
		if worst != fitting {
			x.failures++
		}
		if worst == malformed && x.DropsMalformed {
			x.setAll(doc, false)
		}
	})
	clear(x.values) // Otherwise these slices would keep the batch's buffer alive.
	clear(x.texts)
}

// setAll indexes x.values as the fields of doc, or removes doc if exists is false. It returns the worst fit of any
// value.
func (x *Fields) setAll(doc uint32, exists bool) (worst fit) {
	if !exists {
		clear(x.values)
	}
	mark(x.all, doc, exists)
	x.starved.Remove(doc)
	for i, f := range x.schema.Fields {
		if f.IndexMissing {
			mark(&x.fields[i].missing, doc, exists && x.values[i] == nil)
		}
		worst = max(worst, x.set(f, doc, x.values[i]))
	}
	if !x.setTexts(doc, exists) {
		worst = max(worst, unusable)
	}
	if x.schema.ScoreField != "" && exists {
		x.setScore(doc, x.values[len(x.fields)])
	}
	return worst
}

func mark(set *roaring.Bitmap, doc uint32, member bool) {
	if member {
		set.Add(doc)
	} else {
		set.Remove(doc)
	}
}

// set indexes value as field f of doc, and returns how well it fits the field. A nil value removes the field from the
// document. An empty value always fits.
func (x *Fields) set(f *schema.Field, doc uint32, value []byte) fit {
	var fits bool
	index := &x.fields[f.Number]
	if value != nil && f.Type != schema.Vector && !x.arena.Ensure(arenaGrowth(f, value), spareBytes) {
		x.starved.Add(doc)
		value = nil
	}
	if index.sortKeys.set(doc, value) != nil {
		x.starved.Add(doc)
	}
	if f.NoIndex && f.Type != schema.Numeric { // A NUMERIC field is indexed despite NOINDEX, since sorting uses its index.
		return fitting
	}
	switch f.Type {
	case schema.Tag:
		index.tags.Set(doc, value)
	case schema.Numeric:
		x.numbers, fits = parseEach(x.numbers[:0], value, x.schema.JSON, parseNumber)
		index.numbers.SetAll(doc, x.numbers)
		return malformedUnless(fits)
	case schema.Geo:
		x.points, fits = parseEach(x.points[:0], value, x.schema.JSON, parsePoint)
		index.places.Set(doc, x.points)
		return malformedUnless(fits)
	case schema.Text:
		if f.IndexEmpty {
			mark(&index.empty, doc, value != nil && len(value) == 0)
		}
		if x.NotesSplits {
			x.splits |= x.lexer.OwnSplits(value)
		}
		x.texts[f.TextNumber] = value
		if len(value) == 0 {
			x.texts[f.TextNumber] = nil
		}
	case schema.Vector:
		err := index.vectors.set(doc, value)
		if err != nil && !errors.Is(err, vector.ErrDimension) && !errors.Is(err, vector.ErrNotFinite) {
			x.starved.Add(doc)
		}
		if err != nil && !errors.Is(err, vector.ErrDimension) {
			return unusable
		}
		return malformedUnless(err == nil)
	}
	return fitting
}

// arenaGrowth returns the most bytes by which indexing value can grow the arena. For a TEXT field it returns 0, since
// the arena holds only the text's sort key.
func arenaGrowth(f *schema.Field, value []byte) int {
	if f.Type == schema.Text {
		return 0
	}
	return len(value) * growthMax
}

// parseEach parses value and appends the result to the slice to. If several is true, value holds multiple elements
// separated by Between. If any element fails to parse, it returns an empty slice and false.
func parseEach[T any](to []T, value []byte, several bool, parse func([]byte) (T, bool)) (_ []T, fits bool) {
	for more := len(value) > 0; more; {
		element := value
		if more = several; more {
			element, value, more = bytes.Cut(value, []byte{Between})
		}
		v, ok := parse(element)
		if !ok {
			return to[:0], false
		}
		to = append(to, v)
	}
	return to, true
}

func parseNumber(b []byte) (float64, bool) {
	v := numeric.Parse(string(b))
	return v, !math.IsNaN(v)
}

func parsePoint(b []byte) (geo.Point, bool) { return geo.Parse(string(b)) }

func (x *Fields) setTexts(doc uint32, exists bool) (fits bool) {
	if len(x.texts) == 0 {
		return true
	}
	if !exists {
		x.text.Delete(doc)
		return true
	}
	err := x.text.Set(doc, x.texts)
	if errors.Is(err, text.ErrFull) {
		x.starved.Add(doc)
	}
	return err == nil
}

// setScore sets the score of doc from value, the content of its ScoreField. If that is absent or invalid, it uses the
// schema's default score.
func (x *Fields) setScore(doc uint32, value []byte) {
	score, ok := parseNumber(value)
	if !ok || score < 0 || score > math.MaxFloat32 {
		score = x.schema.Score
	}
	if x.scores.Extend(int(doc)+1) != nil {
		x.starved.Add(doc)
		return
	}
	x.scores.Items[doc] = float32(score)
}

// LeavesOut reports whether Apply would drop a document for a malformed value. The callback value returns the
// document's value for a field, or nil. LeavesOut reads no mutable state, so it may run concurrently with Apply.
func (x *Fields) LeavesOut(value func(field int) []byte) bool {
	return x.DropsMalformed && slices.ContainsFunc(x.schema.Fields, func(f *schema.Field) bool {
		fits := true
		switch {
		case f.Type == schema.Numeric:
			_, fits = parseEach(nil, value(f.Number), x.schema.JSON, parseNumber)
		case f.NoIndex:
		case f.Type == schema.Geo:
			_, fits = parseEach(nil, value(f.Number), x.schema.JSON, parsePoint)
		case f.Type == schema.Vector:
			_, fits = parseEach(nil, value(f.Number), x.schema.JSON, func(b []byte) (struct{}, bool) {
				v, err := x.fields[f.Number].vectors.decode(nil, b)
				return struct{}{}, errors.Is(err, vector.ErrNotFinite) || err == nil && len(v) == f.Vector.Dimensions
			})
		}
		return !fits
	})
}
