package server_test

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"valkey/testenv"
)

// The model of search: random writes, random queries, and brute force over what plain commands show of the keyspace.

const (
	modelKeys = 300
	modelDim  = 4
	// modelTTLMs is the longest deadline that the model waits for.
	modelTTLMs = 20
)

var (
	modelTags  = []string{"red", "Rose", "green", "grey", "blue"}
	modelWords = []string{"cat", "car", "dog", "elk", "fox", "hen"} // too short to be stemmed
)

// modelIndexes returns the definitions, the one of hashes and the one of JSON documents.
func modelIndexes() (commands [][]any) {
	const vector = " VECTOR %s 6 TYPE FLOAT32 DIM 4 DISTANCE_METRIC L2"
	for _, line := range []string{
		"FT.CREATE hash PREFIX 2 d: d:1 SCHEMA t TAG n NUMERIC w TEXT v" + fmt.Sprintf(vector, "HNSW"),
		"FT.CREATE ReJSON-RL ON JSON PREFIX 1 d: SCHEMA $.t AS t TAG $.n AS n NUMERIC $.w AS w TEXT $.v AS v" +
			fmt.Sprintf(vector, "FLAT"),
	} {
		commands = append(commands, words(line))
	}
	return commands
}

func words(line string) (command []any) {
	for word := range strings.FieldsSeq(line) {
		command = append(command, word)
	}
	return command
}

// record is a document as brute force sees it.
type record struct {
	key string
	T   string    `json:"t,omitempty"`
	N   *float64  `json:"n,omitempty"`
	W   string    `json:"w,omitempty"`
	V   []float32 `json:"v,omitempty"`
}

func blob(v []float32) string {
	b, _ := binary.Append(nil, binary.LittleEndian, v)
	return string(b)
}

type model struct{ *rand.Rand }

func (m model) pick(list []string) string { return list[m.IntN(len(list))] }

func (m model) some(list []string, between string) string {
	picked := make([]string, 1+m.IntN(3))
	for i := range picked {
		picked[i] = m.pick(list)
	}
	return strings.Join(picked, between)
}

func (m model) key() string {
	return m.pick([]string{"d:", "d:", "d:", "x:"}) + strconv.Itoa(m.IntN(modelKeys))
}

func (m model) vector() []float32 {
	v := make([]float32, modelDim)
	for i := range v {
		v[i] = float32(m.IntN(1000)) // so that distances are exact
	}
	return v
}

// write returns a command that changes a key. It may fail, as on a key of another type.
func (m model) write() []any {
	key, field, n := m.key(), m.pick([]string{"t", "n", "w", "v"}), m.IntN(50)
	switch m.IntN(24) {
	case 0:
		return []any{"DEL", key}
	case 1:
		return []any{"SET", key, "text", "XX"}
	case 2:
		return []any{"RENAME", key, m.key()}
	case 3:
		return []any{"COPY", key, m.key(), "REPLACE"}
	case 4:
		return []any{"MOVE", key, m.IntN(2)}
	case 5:
		return []any{"PEXPIRE", key, 1 + m.IntN(modelTTLMs)}
	case 6:
		return []any{"HPEXPIRE", key, 1 + m.IntN(modelTTLMs), "FIELDS", 1, field}
	case 7:
		return []any{"EXPIRE", key, 3600}
	case 8:
		return []any{"HDEL", key, field}
	case 9:
		return []any{"HSET", key, m.pick([]string{"n", "v", "other"}), "misfit"}
	case 10:
		return []any{"HINCRBY", key, "n", 1}
	case 11:
		return []any{"JSON.DEL", key, "$." + field}
	case 12:
		return []any{"JSON.NUMINCRBY", key, "$.n", 1}
	case 13, 14, 15, 16:
		doc, _ := json.Marshal(record{"", m.some(modelTags, ","), new(float64(n)), m.some(modelWords, " "), m.vector()})
		return []any{"JSON.SET", key, "$", doc}
	}
	return []any{"HSET", key, "t", m.some(modelTags, ","), "n", n, "w", m.some(modelWords, " "), "v", blob(m.vector())}
}

// filter returns a random filter as text and as a function.
func (m model) filter(depth int) (string, func(*record) bool) {
	has := func(text, between string, match func(string) bool) bool {
		return slices.ContainsFunc(strings.Split(strings.ToLower(text), between), match)
	}
	kinds := 8
	if depth == 0 {
		kinds = 5
	}
	tag, word := strings.ToLower(m.pick(modelTags)), m.pick(modelWords)
	switch kind := m.IntN(kinds); kind {
	case 0:
		return "@t:{" + tag + "}", func(r *record) bool { return has(r.T, ",", func(s string) bool { return s == tag }) }
	case 1:
		starts := func(s string) bool { return strings.HasPrefix(s, tag[:2]) }
		return "@t:{" + tag[:2] + "*}", func(r *record) bool { return has(r.T, ",", starts) }
	case 2:
		low := float64(m.IntN(50))
		high := low + float64(1+m.IntN(2)*m.IntN(30))
		within := func(r *record) bool { return r.N != nil && *r.N > low && *r.N <= high }
		return fmt.Sprintf("@n:[(%v %v]", low, high), within
	case 3:
		return word, func(r *record) bool { return strings.Contains(r.W, word) }
	case 4:
		phrase := word + " " + m.pick(modelWords)
		return `@w:"` + phrase + `"`, func(r *record) bool { return strings.Contains(r.W, phrase) }
	case 5:
		text, f := m.filter(depth - 1)
		return "-(" + text + ")", func(r *record) bool { return !f(r) }
	default:
		a, f := m.filter(depth - 1)
		b, g := m.filter(depth - 1)
		if kind == 6 {
			return "(" + a + " " + b + ")", func(r *record) bool { return f(r) && g(r) }
		}
		return "(" + a + " | " + b + ")", func(r *record) bool { return f(r) || g(r) }
	}
}

// records reads the documents of an index, which is named after their type, with plain commands.
func records(t *testing.T, c *testenv.Client, index string) (all []*record) {
	t.Helper()
	keys := c.Do("SCAN", 0, "MATCH", "d:*", "COUNT", 1_000_000, "TYPE", index).([]any)[1].([]any)
	var reads [][]any
	for _, key := range keys {
		if index == "hash" {
			reads = append(reads, []any{"HGETALL", key})
		} else {
			reads = append(reads, []any{"JSON.GET", key})
		}
	}
	for i, reply := range c.Pipeline(reads...) {
		r := &record{key: keys[i].(string)}
		switch pairs, isHash := reply.([]any); {
		case !isHash:
			if err := json.Unmarshal([]byte(reply.(string)), r); err != nil {
				t.Fatal(err)
			}
		case len(pairs) == 0:
			continue // its fields have expired, and the key is yet to be deleted
		default:
			for pair := range slices.Chunk(pairs, 2) {
				r.set(pair[0].(string), pair[1].(string))
			}
		}
		all = append(all, r)
	}
	return all
}

// set takes a field of a hash, if its value fits.
func (r *record) set(field, value string) {
	switch field {
	case "t":
		r.T = value
	case "w":
		r.W = value
	case "n":
		if n, err := strconv.ParseFloat(value, 64); err == nil {
			r.N = &n
		}
	case "v":
		if len(value) == 4*modelDim {
			r.V = make([]float32, modelDim)
			_, _ = binary.Decode([]byte(value), binary.LittleEndian, r.V)
		}
	}
}

// check compares random queries with brute force, and returns how many matches they had. The queries go first, as
// reading a key would delete it if it has expired.
func (m model) check(t *testing.T, what string, c *testenv.Client, index string) (matches int) {
	t.Helper()
	const queries, k = 8, 10
	var commands [][]any
	var filters []func(*record) bool
	near := m.vector()
	for i := range queries {
		text, f := m.filter(i % 4)
		if i == 0 {
			text, f = "*", func(*record) bool { return true }
		}
		filters = append(filters, f)
		commands = append(commands,
			[]any{"FT.SEARCH", index, text, "NOCONTENT", "LIMIT", 0, 2 * modelKeys},
			[]any{"FT.SEARCH", index, text, "NOCONTENT", "SORTBY", "n", "DESC", "LIMIT", 2, 5},
			[]any{"FT.SEARCH", index, text + "=>[KNN 10 @v $v EF_RUNTIME 100]", "NOCONTENT", "PARAMS", 2, "v", blob(near)})
	}
	replies := c.Pipeline(commands...)
	all := records(t, c, index)
	number := func(r *record) float64 {
		if r.N == nil {
			return math.Inf(1)
		}
		return -*r.N
	}
	distance := func(r *record) (sum float64) {
		for i, v := range r.V {
			sum += float64((v - near[i]) * (v - near[i]))
		}
		return sum
	}
	for i, f := range filters {
		want := slices.DeleteFunc(slices.Clone(all), func(r *record) bool { return !f(r) })
		matches += len(want)
		r := ranking{t: t, what: fmt.Sprintf("%s: %q", what, commands[3*i]), want: want}
		r.check(replies[3*i], len(want), 0, len(want), func(*record) float64 { return 0 })
		r.check(replies[3*i+1], len(want), 2, 5, number)
		r.want = slices.DeleteFunc(want, func(r *record) bool { return r.V == nil })
		r.check(replies[3*i+2], min(k, len(r.want)), 0, k, distance) // at this size and EF, a graph misses nothing
	}
	return matches
}

type ranking struct {
	t    *testing.T
	what string
	want []*record
}

// check holds a reply to be a page of the wanted records by a rank. Those of equal rank may come in any order.
func (r *ranking) check(reply any, total, offset, count int, rank func(*record) float64) {
	r.t.Helper()
	slices.SortFunc(r.want, func(a, b *record) int { return cmp.Compare(rank(a), rank(b)) })
	page := r.want[min(offset, len(r.want)):min(offset+count, len(r.want))]
	got, _ := reply.([]any)
	if len(got) != 1+len(page) || got[0] != int64(total) {
		r.t.Fatalf("%s: want %d of %d matches, got %v", r.what, len(page), total, reply)
	}
	left := map[any]*record{}
	for _, doc := range r.want {
		left[doc.key] = doc
	}
	for i, key := range got[1:] {
		if left[key] == nil || rank(left[key]) != rank(page[i]) {
			r.t.Fatalf("%s: %v at %d is no match, a second one, or out of order in %v", r.what, key, i, got)
		}
		delete(left, key)
	}
}
