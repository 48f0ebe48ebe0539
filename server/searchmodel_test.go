package server_test

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"valkey/testenv"
)

// The reference model of search: random writes and random queries, checked by brute force over the keyspace as plain
// commands read it.

const (
	modelKeys = 300
	modelDim  = 4
	// modelTTLMs is the longest TTL whose expiry the model waits for.
	modelTTLMs = 20
)

var (
	modelTags  = []string{"red", "Rose", "green", "grey", "blue"}
	modelWords = []string{"cat", "car", "dog", "elk", "fox", "hen"} // too short to be stemmed
)

// modelIndexes returns the FT.CREATE commands of two indexes, one on hashes and one on JSON documents.
func modelIndexes() (commands [][]any) {
	const vector = " VECTOR %s 6 TYPE FLOAT32 DIM 4 DISTANCE_METRIC L2"
	for _, line := range []string{
		"FT.CREATE hash PREFIX 2 d: d:1 SCHEMA t TAG INDEXMISSING n NUMERIC w TEXT WEIGHT 2 g GEO v" +
			fmt.Sprintf(vector, "HNSW"),
		"FT.CREATE ReJSON-RL ON JSON PREFIX 1 d: SCHEMA $.t AS t TAG INDEXMISSING $.n AS n NUMERIC " +
			"$.w AS w TEXT WEIGHT 2 $.g AS g GEO $.v AS v" + fmt.Sprintf(vector, "FLAT"),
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
	G   string    `json:"g,omitempty"`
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

// text returns random words. They may begin with a word that is longer than the prefix that the index keeps for
// sorting.
func (m model) text() string {
	return m.pick([]string{"", strings.Repeat("z", 40) + " "}) + m.some(modelWords, " ")
}

// place returns random coordinates on the equator, where a degree is 111.2 km.
func (m model) place() string { return strconv.Itoa(m.IntN(20)) + ",0" }

// write returns a command that changes a key. It may fail, as on a key of another type.
func (m model) write() []any {
	key := m.key()
	field := m.pick([]string{"t", "n", "w", "g", "v"})
	n := m.IntN(50)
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
		return []any{"HSET", key, m.pick([]string{"n", "g", "v", "other"}), "misfit"}
	case 10:
		return []any{"HINCRBY", key, "n", 1}
	case 11:
		return []any{"JSON.DEL", key, "$." + field}
	case 12:
		return []any{"JSON.NUMINCRBY", key, "$.n", 1}
	case 13, 14, 15, 16:
		doc, _ := json.Marshal(record{"", m.some(modelTags, ","), new(float64(n)), m.text(), m.place(), m.vector()})
		return []any{"JSON.SET", key, "$", doc}
	}
	return []any{"HSET", key, "t", m.some(modelTags, ","), "n", n, "w", m.text(), "g", m.place(), "v", blob(m.vector())}
}

// filter returns a random filter as text and as a function.
func (m model) filter(depth int, near []float32) (string, func(*record) bool) {
	if depth == 0 || m.IntN(2) == 0 {
		if m.IntN(2) == 0 {
			return m.wordsFilter()
		}
		return m.rangeFilter(near)
	}
	a, f := m.filter(depth-1, near)
	b, g := m.filter(depth-1, near)
	switch m.IntN(5) {
	case 0:
		return "-(" + a + ")", func(r *record) bool { return !f(r) }
	case 1:
		return "((" + a + ")=>{$weight: 3} ~(" + b + "))", f
	case 2:
		return "(" + a + " " + b + ")", func(r *record) bool { return f(r) && g(r) }
	}
	return "(" + a + " | " + b + ")", func(r *record) bool { return f(r) || g(r) }
}

// wordsFilter returns a random query condition on the tags or the text, and a function that evaluates the same
// condition on a record.
func (m model) wordsFilter() (string, func(*record) bool) {
	hasTag := func(match func(tag, part string) bool, part string) func(*record) bool {
		return func(r *record) bool {
			tags := strings.Split(strings.ToLower(r.T), ",")
			return slices.ContainsFunc(tags, func(tag string) bool { return match(tag, part) })
		}
	}
	hasText := func(part string) func(*record) bool {
		return func(r *record) bool { return strings.Contains(r.W, part) }
	}
	tag, word := strings.ToLower(m.pick(modelTags)), m.pick(modelWords)
	switch m.IntN(9) {
	case 0:
		return "@t:{" + m.pick([]string{tag, `"` + tag + `"`}) + "}", hasTag(strings.EqualFold, tag)
	case 1:
		return "@t:{" + tag[:2] + "*}", hasTag(strings.HasPrefix, tag[:2])
	case 2:
		return "@t:{*" + tag[2:] + "}", hasTag(strings.HasSuffix, tag[2:])
	case 3:
		return "@t:{" + fmt.Sprintf(m.pick([]string{"*%s*", "w'*%s*'"}), tag[1:3]) + "}", hasTag(strings.Contains, tag[1:3])
	case 4:
		return "ismissing(@t)", func(r *record) bool { return r.T == "" }
	case 5:
		return m.pick([]string{"*" + word[1:] + "*", "w'?" + word[1:] + "'"}), hasText(word[1:])
	case 6:
		phrase := word + " " + m.pick(modelWords)
		return `@w:"` + phrase + `"`, hasText(phrase)
	}
	return word, hasText(word)
}

// rangeFilter returns a random query condition on the number, the location or the vector, and a function that evaluates
// the same condition on a record.
func (m model) rangeFilter(near []float32) (string, func(*record) bool) {
	n := float64(m.IntN(50))
	switch m.IntN(5) {
	case 0:
		return fmt.Sprintf("@n<%v", n), func(r *record) bool { return r.N != nil && *r.N < n }
	case 1:
		return fmt.Sprintf("@n!=%v", n), func(r *record) bool { return r.N == nil || *r.N != n }
	case 2:
		center, degrees := m.IntN(20), m.IntN(5)
		return fmt.Sprintf("@g:[%d 0 %d km]", center, 111*degrees+50), func(r *record) bool {
			lon, err := strconv.Atoi(strings.TrimSuffix(r.G, ",0"))
			return err == nil && max(lon-center, center-lon) <= degrees
		}
	case 3: // With this epsilon, an HNSW search misses nothing.
		return fmt.Sprintf("@v:[VECTOR_RANGE %v $v]=>{$epsilon: 1e9}", n*10_000+1),
			func(r *record) bool { return r.V != nil && r.distance(near) <= n*10_000+1 }
	}
	high := n + float64(1+m.IntN(2)*m.IntN(30))
	return fmt.Sprintf("@n:[(%v %v]", n, high), func(r *record) bool { return r.N != nil && *r.N > n && *r.N <= high }
}

func (r *record) distance(from []float32) (sum float64) {
	for i, v := range r.V {
		sum += float64((v - from[i]) * (v - from[i]))
	}
	return sum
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

// set stores a hash field in the record, if its value is valid for the field's type.
func (r *record) set(field, value string) {
	switch field {
	case "t":
		r.T = value
	case "w":
		r.W = value
	case "g":
		r.G = value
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
	const queries, k, each = 8, 10, 5
	var commands [][]any
	var filters []func(*record) bool
	near := m.vector()
	for i := range queries {
		text, f := m.filter(i%4, near)
		if i == 0 {
			text, f = "*", func(*record) bool { return true }
		}
		search := func(clause, options string) []any {
			command := append([]any{"FT.SEARCH", index, text + clause, "NOCONTENT"}, words(options)...)
			if strings.Contains(text+clause, "$v") {
				command = append(command, "PARAMS", 2, "v", blob(near))
			}
			return command
		}
		filters = append(filters, f)
		commands = append(commands,
			search("", "LIMIT 0 "+strconv.Itoa(2*modelKeys)), search("", "SORTBY n DESC LIMIT 2 5"),
			search("", "SORTBY t LIMIT 3 4"), search("", "SORTBY w DESC LIMIT 1 6"),
			search("=>[KNN 10 @v $v EF_RUNTIME 100]", ""))
	}
	ranked := rankedQuery{m.pick(modelWords[:2]), m.pick(modelWords[2:4]), m.pick(modelWords[4:])}
	replies := c.Pipeline(append(commands, ranked.command(index))...)
	all := records(t, c, index)
	number := func(r *record) float64 {
		if r.N == nil {
			return math.Inf(1)
		}
		return -*r.N
	}
	byTags := placesOf(all, func(r *record) string { return r.T }, 1)
	byText := placesOf(all, func(r *record) string { return r.W }, -1)
	for i, f := range filters {
		want := slices.DeleteFunc(slices.Clone(all), func(r *record) bool { return !f(r) })
		matches += len(want)
		r, got := ranking{t: t, what: fmt.Sprintf("%s: %q", what, commands[each*i]), want: want}, replies[each*i:]
		r.check(got[0], len(want), 0, len(want), func(*record) float64 { return 0 })
		r.check(got[1], len(want), 2, 5, number)
		r.check(got[2], len(want), 3, 4, byTags)
		r.check(got[3], len(want), 1, 6, byText)
		r.want = slices.DeleteFunc(want, func(r *record) bool { return r.V == nil })
		// With this few documents and this EF, an HNSW search misses nothing.
		r.check(got[4], min(k, len(r.want)), 0, k, func(r *record) float64 { return r.distance(near) })
	}
	ranked.check(t, what, replies[len(commands)], all)
	return matches
}

// placesOf returns a function that ranks records by text, ascending if direction is 1 and descending if -1. Records
// without a text rank last.
func placesOf(all []*record, text func(*record) string, direction float64) func(*record) float64 {
	var texts []string
	for _, r := range all {
		texts = append(texts, text(r))
	}
	slices.Sort(texts)
	return func(r *record) float64 {
		if text(r) == "" {
			return math.Inf(1)
		}
		place, _ := slices.BinarySearch(texts, text(r))
		return direction * float64(place)
	}
}

// rankedQuery asks for either of two different words, of which the first counts three times, and prefers a third.
type rankedQuery struct{ heavy, light, optional string }

const rankedCount = 7

func (q rankedQuery) command(index string) []any {
	text := fmt.Sprintf("(%s=>{$weight: 3} | %s) ~%s", q.heavy, q.light, q.optional)
	return []any{"FT.SEARCH", index, text, "VERBATIM", "NOCONTENT", "WITHSCORES", "LIMIT", 0, rankedCount}
}

// bm25 returns a function that computes the textbook BM25 score of word in a record, for a field of weight 2.
func bm25(all []*record, word string) func(*record) float64 {
	const k1, b, weight = 1.2, 0.75, 2
	length := func(r *record) float64 { return weight * float64(len(strings.Fields(r.W))) }
	var having, meanLength float64
	for _, r := range all {
		having += float64(min(strings.Count(r.W, word), 1))
		meanLength += length(r) / float64(len(all))
	}
	idf := math.Log(1 + (float64(len(all))-having+0.5)/(having+0.5))
	return func(r *record) float64 {
		f := weight * float64(strings.Count(r.W, word))
		return idf * f * (k1 + 1) / (f + k1*(1-b+b*length(r)/meanLength))
	}
}

// check verifies that reply has the best scores in order, each with a key that has that score.
func (q rankedQuery) check(t *testing.T, what string, reply any, all []*record) {
	t.Helper()
	heavy := bm25(all, q.heavy)
	light := bm25(all, q.light)
	optional := bm25(all, q.optional)
	scores := map[any]float64{}
	for _, r := range all {
		if required := 3*heavy(r) + light(r); required > 0 {
			scores[r.key] = required + optional(r)
		}
	}
	best := slices.SortedFunc(maps.Values(scores), func(a, b float64) int { return cmp.Compare(b, a) })
	best = best[:min(len(best), rankedCount)]
	got, _ := reply.([]any)
	if len(got) != 1+2*len(best) || got[0] != int64(len(scores)) {
		t.Fatalf("%s: %v: want %d of %d matches, got %v", what, q, len(best), len(scores), reply)
	}
	for i, want := range best {
		key := got[1+2*i]
		score, err := strconv.ParseFloat(fmt.Sprint(got[2+2*i]), 64)
		if err != nil || math.Abs(score/want-1) > 1e-6 || math.Abs(scores[key]/want-1) > 1e-6 {
			t.Fatalf("%s: %v: want the scores %v, and %v for %v; got %v", what, q, best, scores[key], key, got)
		}
	}
}

type ranking struct {
	t    *testing.T
	what string
	want []*record
}

// check verifies that reply is the given page of r.want, sorted by rank. Records of equal rank may come in any order.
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
