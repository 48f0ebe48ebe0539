package search

import (
	"context"
	"math"
	"slices"
	"strconv"

	"valkey/frontend/resp"
	"valkey/server/search"
	"valkey/server/search/schema"
)

// listing holds the options of FT.SEARCH that decide which matches its reply shows, and with which values.
type listing struct {
	layout
	schema *schema.Schema

	// offset and count are the arguments of LIMIT as written: each is a number or a $parameter.
	offset, count string
	noContent     bool
	scores        bool
	// payloads adds a null to each row for WITHPAYLOADS, since no document has a payload.
	payloads bool
	sortKeys bool
	// returns lists the values that RETURN asks for. Nil means every field.
	returns    []returned
	sortBy     string
	sorted     bool
	descending bool
	marking    marking

	// distances names the entries of Row.Distances, in the same order.
	distances []string
}

// returned is one field of RETURN: its identifier in the key, and its name in the reply.
type returned struct{ identifier, name string }

// write writes the reply of FT.SEARCH: the number of matches and then, for each row, its key, any score, payload and
// sort key, and its values.
func (l *listing) write(ctx context.Context, w *resp.Writer, res *search.Result) error {
	if err := l.marking.applyAll(ctx, res.Rows); err != nil {
		return err
	}
	var values []search.Value
	writeRow := func(row *search.Row, part func(name string) *resp.Writer) {
		part("id").BulkString(row.Key)
		if l.scores {
			part("score").Double(row.Relevance)
		}
		if l.payloads {
			part("payload").Null()
		}
		if l.sortKeys {
			l.writeSortKey(part("sortkey"), row)
		}
		if !l.noContent {
			values = l.appendValues(values[:0], row)
			l.beginValues(part("extra_attributes"), len(values))
			writeValues(w, values)
		}
	}
	if l.maps {
		l.writeRowMaps(w, res.Total, len(res.Rows), func(i int, p *pairs) { writeRow(&res.Rows[i], p.name) })
		return nil
	}
	w.Array(1 + (1+oneIf(l.scores)+oneIf(l.payloads)+oneIf(l.sortKeys)+oneIf(!l.noContent))*len(res.Rows))
	w.Int(int64(res.Total))
	for i := range res.Rows {
		writeRow(&res.Rows[i], func(string) *resp.Writer { return w })
	}
	return nil
}

// writeSortKey writes a row's sort key with a type prefix. valkey-search uses "#" for every key; RediSearch uses "#"
// for numbers and "$" for strings.
func (l *listing) writeSortKey(w *resp.Writer, row *search.Row) {
	switch distance, isDistance := l.distance(row, l.sortBy); {
	case isDistance:
		w.BulkString("#" + distance)
	case l.redis && !row.HasSortKey:
		w.Null()
	case l.redis && l.schema.Field(l.sortBy).Type != schema.Numeric:
		w.BulkString("$" + row.SortKey)
	default:
		w.BulkString("#" + row.SortKey)
	}
}

// distance returns the row's distance with the given name, as text. Like valkey-search and RediSearch it uses twelve
// digits, which is more than a float32 needs to be read back exactly.
func (l *listing) distance(row *search.Row, name string) (text string, ok bool) {
	i := slices.Index(l.distances, name)
	if i < 0 || math.IsNaN(float64(row.Distances[i])) {
		return "", false
	}
	return strconv.FormatFloat(float64(row.Distances[i]), 'g', 12, 64), true
}

func (l *listing) appendValues(values []search.Value, row *search.Row) []search.Value {
	if l.returns == nil {
		for _, name := range l.distances {
			if text, ok := l.distance(row, name); ok {
				values = append(values, search.Value{Name: name, Text: text})
			}
		}
		// RediSearch returns the sort key as a field before the JSON document.
		if l.redis && l.schema.JSON && row.HasSortKey {
			values = append(values, search.Value{Name: l.sortBy, Text: row.SortKey})
		}
		return append(values, row.Values...)
	}
	for _, r := range l.returns {
		text, ok := l.distance(row, r.identifier)
		if !ok {
			text, ok = row.Get(r.identifier)
		}
		if ok {
			values = append(values, search.Value{Name: r.name, Text: text})
		}
	}
	return values
}

func writeValues(w *resp.Writer, values []search.Value) {
	for _, v := range values {
		w.BulkString(v.Name)
		w.BulkString(v.Text)
	}
}
