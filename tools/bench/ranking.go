package main

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/testenv"
)

const (
	// Documents have 6 to 18 words of a vocabulary, drawn by Zipf's law.
	vocabulary, wordsMin, wordsMax = 50_000, 6, 18
	// rankedRuns is how often a query is timed, after one run that is checked.
	rankedRuns = 9
	topCount   = 10
)

// commonWords are the search terms. Each is in about a tenth of the documents.
var commonWords = [2]string{"w10", "w15"}

// rankedQuery is a query for commonWords: ours and fts5 are the operator that joins them in each query language, and
// wordsNeeded is how many of them a match must contain.
type rankedQuery struct {
	name, ours, fts5 string
	wordsNeeded      int
}

var rankedQueries = []rankedQuery{{"both", " ", " AND ", 2}, {"either", "|", " OR ", 1}}

// timing is the elapsed and CPU time of a query.
type timing struct{ elapsed, cpu time.Duration }

// measureRanking times the top matches by BM25, against SQLite's FTS5, and the first results sorted by a tag. Only our
// server has the module.
func measureRanking(o options, s *side) error {
	if s.name != "ours" {
		return nil
	}
	texts := drawTexts(o.keys)
	theirs, err := timeFTS5(texts)
	if err != nil {
		return err
	}
	return withServer(o, s.path, func(srv *testenv.Server) error {
		m, err := newMeter(srv)
		if err != nil {
			return err
		}
		defer m.client.Close()
		if err := measureBM25(s, srv, m, texts, theirs); err != nil {
			return err
		}
		return measureSortByTag(s, srv, m, max(o.keys*3/10, topCount))
	}, "--loadmodule", "redisearch.so")
}

func drawTexts(n int) []string {
	rng := rand.New(rand.NewPCG(seed, 2))
	zipf, texts := rand.NewZipf(rng, 1.1, 2, vocabulary), make([]string, n)
	var text []byte
	for i := range texts {
		text = text[:0]
		for range wordsMin + rng.IntN(wordsMax-wordsMin+1) {
			text = strconv.AppendUint(append(text, " w"...), zipf.Uint64(), 10)
		}
		texts[i] = string(text[1:])
	}
	return texts
}

// fillField sets field in the hashes prefix0, prefix1, … to the corresponding element of values.
func fillField(m *meter, prefix, field string, values []string) error {
	const batch = 10_000
	for from := 0; from < len(values); from += batch {
		var commands []byte
		part := values[from:min(from+batch, len(values))]
		for i, value := range part {
			commands = appendWords(commands, []string{"HSET", prefix + strconv.Itoa(from+i), field, value})
		}
		if _, err := m.cost(commands, len(part)); err != nil {
			return err
		}
	}
	return nil
}

// timeSearch runs an FT.SEARCH with NOCONTENT. It returns the total count, the number in each returned key's name, and
// the median time.
func timeSearch(m *meter, words ...string) (total int, docs []int, t timing, err error) {
	reply, err := m.call(words...)
	if err != nil {
		return 0, nil, t, err
	}
	for _, digits := range strings.FieldsFunc(reply, func(r rune) bool { return r < '0' || r > '9' }) {
		n, _ := strconv.Atoi(digits)
		docs = append(docs, n)
	}
	if len(docs) == 0 {
		return 0, nil, t, fmt.Errorf("FT.SEARCH replied %s", reply)
	}
	var runs []timing
	for range rankedRuns {
		before, err1 := testenv.CPUTime(m.pid)
		start := time.Now()
		_, err2 := m.call(words...)
		elapsed := time.Since(start)
		err3 := awaitAsleep(m.pid)
		after, err4 := testenv.CPUTime(m.pid)
		if err := errors.Join(err1, err2, err3, err4); err != nil {
			return 0, nil, t, err
		}
		runs = append(runs, timing{elapsed, after - before})
	}
	return docs[0], docs[1:], medianTiming(runs), nil
}

func medianTiming(runs []timing) timing {
	var elapsed, cpu []float64
	for _, t := range runs {
		elapsed, cpu = append(elapsed, float64(t.elapsed)), append(cpu, float64(t.cpu))
	}
	return timing{time.Duration(median(elapsed)), time.Duration(median(cpu))}
}

func measureBM25(s *side, srv *testenv.Server, m *meter, texts []string, theirs []timing) error {
	err := fillField(m, "text:", "body", texts)
	if err := errors.Join(err, buildIndex(srv, strings.Fields("texts PREFIX 1 text: SCHEMA body TEXT"))); err != nil {
		return err
	}
	for i, q := range rankedQueries {
		total, top, t, err := timeSearch(m, "FT.SEARCH", "texts", strings.Join(commonWords[:], q.ours), "NOCONTENT")
		if err != nil {
			return err
		}
		scores := q.scores(texts, func(odds float64) float64 { return math.Log(1 + odds) })
		if err := checkTop(scores, top); err != nil || total != len(scores) {
			return errors.Join(err, fmt.Errorf("FT.SEARCH counts %d of %d matches", total, len(scores)))
		}
		name := fmt.Sprintf("top 10 by BM25 of %d with %s of two words: ", total, q.name)
		s.add(name+"ms", micros(t.elapsed)/1e3)
		if theirs != nil {
			s.add(name+"time ÷ FTS5", float64(t.elapsed)/float64(theirs[i].elapsed))
			s.add(name+"CPU ÷ FTS5", float64(t.cpu)/float64(theirs[i].cpu))
		}
	}
	return nil
}

// scores returns the BM25 score of each matching text, by index. idf turns the odds against a word into its inverse
// document frequency, which FTS5 and our server compute differently.
func (q rankedQuery) scores(texts []string, idf func(odds float64) float64) map[int]float64 {
	const k1, b = 1.2, 0.75
	type counts struct {
		words  [2]float64
		length float64
	}
	var having [2]float64
	n := float64(len(texts))
	meanLength := 0.0
	matches := map[int]counts{}
	for doc, text := range texts {
		var c counts
		for word := range strings.SplitSeq(text, " ") {
			c.length++
			if i := slices.Index(commonWords[:], word); i >= 0 {
				c.words[i]++
			}
		}
		first, second := min(c.words[0], 1), min(c.words[1], 1)
		having[0] += first
		having[1] += second
		meanLength += c.length / n
		if int(first+second) >= q.wordsNeeded {
			matches[doc] = c
		}
	}
	scores := map[int]float64{}
	for doc, c := range matches {
		for i, f := range c.words {
			scores[doc] += idf((n-having[i]+0.5)/(having[i]+0.5)) * f * (k1 + 1) / (f + k1*(1-b+b*c.length/meanLength))
		}
	}
	return scores
}

// checkTop returns an error unless the documents in top have the highest scores, in descending order.
func checkTop(scores map[int]float64, top []int) error {
	best := slices.SortedFunc(maps.Values(scores), func(a, b float64) int { return cmp.Compare(b, a) })
	isRight := func(doc int, score float64) bool { return math.Abs(scores[doc]-score) < 1e-6 }
	if !slices.EqualFunc(top, best[:min(topCount, len(best))], isRight) {
		return fmt.Errorf("the documents %v are not the best by BM25", top)
	}
	return nil
}

// measureSortByTag times a search that sorts n keys by a tag that is different in each.
func measureSortByTag(s *side, srv *testenv.Server, m *meter, n int) error {
	ranks, tags := rand.New(rand.NewPCG(seed, 3)).Perm(n), make([]string, n)
	for i, rank := range ranks {
		tags[i] = fmt.Sprintf("customer-%09d", rank)
	}
	err := fillField(m, "tag:", "name", tags)
	if err := errors.Join(err, buildIndex(srv, strings.Fields("tags PREFIX 1 tag: SCHEMA name TAG"))); err != nil {
		return err
	}
	total, first, t, err := timeSearch(m, "FT.SEARCH", "tags", "*", "SORTBY", "name", "NOCONTENT")
	if err != nil {
		return err
	}
	for i := range topCount {
		if total != n || len(first) != topCount || ranks[first[i]] != i {
			return fmt.Errorf("SORTBY gives %v of %d keys, which are not the first", first, total)
		}
	}
	s.add(fmt.Sprintf("first 10 of %d keys by a tag: ms", n), micros(t.elapsed)/1e3)
	s.add(fmt.Sprintf("first 10 of %d keys by a tag: CPU ms", n), micros(t.cpu)/1e3)
	return nil
}
