// Package query parses the query language of FT.SEARCH and FT.AGGREGATE against the schema of an index.
//
//	query      = or [ "=>" "[" "KNN" k "@" field "$" name { option value } "]" [ attributes ] ]
//	or         = and { "|" and }
//	and        = operand { operand }
//	operand    = ( "-" | "~" | "@" field { "|" field } ":" ) operand | primary { attributes }
//	primary    = "(" or ")" | "*" | "ismissing(@" field ")" | "@" field ( comparison number | ":" condition ) | words
//	condition  = "{" tags "}" | "[" ( range | lon lat radius unit | "VECTOR_RANGE" radius "$" name ) "]"
//	attributes = "=>" "{" { "$" name ":" value ";" } "}"
//
// This is the grammar of dialects 2 to 4. Dialect 1 has the same operands but different precedence; see dialect1.go.
package query

import (
	"cmp"
	"slices"
	"strings"

	"valkey/server/search/schema"
	"valkey/server/search/text"
)

// Query is a parsed query. It is immutable.
type Query struct {
	// Filter is nil if every document matches.
	Filter *Node
	// KNN is nil if the query has no vector clause.
	KNN *KNN

	// Distances holds the names of the vector distances that each match reports: the KNN distance first, then those that
	// VECTOR_RANGE nodes yield.
	Distances []string
	// Yields holds the VectorRange nodes that name their distance. They correspond, in order, to the last entries of
	// Distances.
	Yields []*Node
	// Keys, unless nil, is the sorted list of the only keys that can match (INKEYS).
	Keys []string

	// Redis is a copy of Options.Redis.
	Redis bool
	// Normalized is true if a SORTABLE field without UNF is ordered regardless of case. It is false in an aggregation.
	Normalized bool
	Scorer     text.Scorer
	// Scored is true if the relevance of each match is computed, even when the matches are not ordered by it.
	Scored bool
	// Ranked is true if matches come by descending relevance, unless KNN or the request orders them.
	Ranked bool

	// Unused holds the sorted names of the parameters that the query does not refer to.
	Unused []string

	// ranges is the number of VectorRange nodes, including those that are not in Yields.
	ranges int
}

// Options holds the arguments of a command that affect how its query is parsed.
type Options struct {
	Params map[string]string
	// Verbatim turns off stemming and synonyms.
	Verbatim bool
	// NoStems turns off only stemming, and NoSynonyms only synonyms.
	NoStems, NoSynonyms bool
	// Near is nil unless SLOP or INORDER was given.
	Near *Near

	// Redis parses the query as RediSearch does where valkey-search differs, and ranks the matches of a query with words
	// by relevance.
	Redis bool
	// RedisGrammar also reproduces the surprising parts of RediSearch's grammar; see redisgrammar.go. It requires the
	// option Redis to be set.
	RedisGrammar bool
	// Dialect is from 1 to 4, or 0, which means 2.
	Dialect int

	// NoStopWords keeps stop words in the query. They are not indexed, so they match no document.
	NoStopWords bool
	// Language is the language in which the query's words are stemmed. Empty means that of the index.
	Language string
	// InFields holds the aliases of the TEXT fields to search for words. An empty list means all of them.
	InFields []string
	// InKeys holds the only keys that can match. Nil allows every key, whereas an empty list allows none.
	InKeys []string
	// Filters holds the arguments of each FILTER (field, min, max) and GEOFILTER (field, lon, lat, radius, unit).
	Filters [][]string

	// Synonyms, unless nil, returns the synonyms of a case-folded word.
	Synonyms func(word string) []string

	// Scorer is the name of the scoring function. Empty means BM25STD.
	Scorer string
	// Scores is true if the reply shows the relevance of each match, as with WITHSCORES or ADDSCORES.
	Scores bool
	// UnscoredTags keeps a matching tag from adding relevance, as in FT.HYBRID.
	UnscoredTags bool
	// Unranked is true if the order of the matches does not matter, as in an aggregation.
	Unranked bool
}

// Limits bound a query.
type Limits struct {
	Bytes, Depth, Terms int
	Fuzziness           int
	// TagPrefixBytes is the minimum length of a tag prefix before a star. With Options.Redis a shorter prefix is not an
	// error. With Options.RedisGrammar it matches nothing, and the same holds for the prefix of a word.
	TagPrefixBytes int
	K, EF          int
}

// Parse parses a query. The lexer is that of the schema's TEXT fields.
func Parse(source string, s *schema.Schema, lexer *text.Lexer, o Options, limits Limits) (*Query, error) {
	if len(source) > limits.Bytes {
		return nil, o.advise(errTooLong(limits.Bytes), "search.query-string-bytes")
	}
	q := &Query{Redis: o.Redis, Normalized: o.Redis && !o.Unranked}
	p := parser{Options: o, schema: s, lexer: lexer, limits: limits, query: q, used: map[string]bool{}}
	p.source = strings.TrimLeft(source, blanks)
	p.source = p.blankStray()
	if err := p.readOptions(); err != nil {
		return nil, err
	}
	if err := p.readSource(); err != nil {
		return nil, err
	}
	if err := p.addFilters(); err != nil {
		return nil, err
	}
	if err := q.nameDistances(); err != nil {
		return nil, err
	}
	wantsRanks := (o.Redis || o.Scorer != "") && (p.hasWords || s.ScoreField != "")
	q.Ranked = !o.Unranked && (o.Scores || wantsRanks)
	q.Scored = o.Scores
	for name := range o.Params {
		if !p.used[name] {
			q.Unused = append(q.Unused, name)
		}
	}
	slices.Sort(q.Unused)
	return q, nil
}

// advise extends err, the error for an exceeded limit, with the name of the config directive that sets the limit.
// Without Options.Redis it returns err unchanged, to keep valkey-search's exact message.
func (o *Options) advise(err error, directive string) error {
	if !o.Redis {
		return err
	}
	return schema.Errorf("%v (see %s)", err, directive)
}

// readOptions validates the options, and resolves the names of the scorer and the language.
func (p *parser) readOptions() error {
	var ok bool
	if p.query.Scorer, ok = text.ParseScorer(cmp.Or(p.Scorer, text.BM25Std.String())); !ok {
		return errScorer(p.Scorer)
	}
	if p.language, ok = text.ParseLanguage(p.Language); !ok && p.Language != "" {
		return errLanguage(p.Language)
	}
	switch hasPositions := p.schema.Offsets && p.schema.HasText(); {
	case p.Redis && !p.schema.HasText():
		p.Near = nil
	case p.Near != nil && !hasPositions:
		return errNoOffsets
	}
	for _, alias := range p.InFields {
		if f := p.schema.Field(alias); f == nil || f.Type != schema.Text {
			return errFieldType(alias, "text")
		}
	}
	if p.InKeys != nil {
		p.query.Keys = append([]string{}, p.InKeys...)
		slices.Sort(p.query.Keys)
	}
	return nil
}

// readSource reads the filter and the vector clause.
func (p *parser) readSource() (err error) {
	if p.source == "" && !p.Redis {
		return errEmpty
	}
	if p.query.Filter, err = p.filter(); err != nil {
		if p.Redis {
			return errSyntaxAt(p.at, err)
		}
		return errFilter(withoutClause(p.source), err)
	}
	if p.takeWord(arrow) {
		p.query.KNN, err = p.knn()
	}
	return err
}

// withoutClause returns source without what looks like its vector clause, for use in error messages.
func withoutClause(source string) string {
	if at := strings.LastIndex(source, arrow); at >= 0 {
		if behind := (scanner{source: source, at: at + len(arrow)}); behind.sees('[') {
			source = source[:at]
		}
	}
	return strings.TrimRight(source, blanks)
}

func (q *Query) nameDistances() error {
	if q.KNN != nil {
		q.Distances = []string{q.KNN.As}
	}
	for _, n := range q.Yields {
		if slices.Contains(q.Distances, n.Within.As) {
			return errDistanceTwice(n.Within.As)
		}
		q.Distances = append(q.Distances, n.Within.As)
	}
	return nil
}

// Measured returns the vector field of Distances[i] and its VectorRange node. The node is nil for the KNN distance.
func (q *Query) Measured(i int) (*schema.Field, *Node) {
	i -= len(q.Distances) - len(q.Yields)
	if i >= 0 {
		return q.Yields[i].Field, q.Yields[i]
	}
	return q.KNN.Field, nil
}

// Searches returns the number of vector.Scratch values that the query needs: one for each of the Distances, plus one
// shared by all vector ranges that yield no distance.
func (q *Query) Searches() int {
	if q.ranges > len(q.Yields) {
		return len(q.Distances) + 1
	}
	return len(q.Distances)
}

// Leaves returns the query's words and phrases that are not negated, which are those that a match may contain.
func (q *Query) Leaves() []*text.Query {
	if q.Filter == nil {
		return nil
	}
	return q.Filter.appendLeaves(nil)
}

// Admits reports whether q.Keys allows key to match.
func (q *Query) Admits(key []byte) bool {
	if q.Keys == nil {
		return true
	}
	_, ok := slices.BinarySearch(q.Keys, string(key))
	return ok
}

// HasVectorClause reports whether a query has a clause such as =>[KNN …].
func HasVectorClause(source string) bool {
	for at := strings.Index(source, arrow); at >= 0; at = strings.Index(source, arrow) {
		source = source[at+len(arrow):]
		if behind := (scanner{source: source}); behind.sees('[') {
			return true
		}
	}
	return false
}
