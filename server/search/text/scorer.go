package text

import (
	"math"
	"slices"
	"strings"
)

// Scorer is a formula for how well a document matches. The formulas are those of Redis 8.
type Scorer uint8

// The scorers.
const (
	// BM25Std is Okapi BM25.
	BM25Std Scorer = iota
	// BM25StdNorm is BM25Std divided by the best score among the documents that are scored.
	BM25StdNorm
	// BM25StdTanh is BM25Std brought into the range from 0 to 1 by tanh.
	BM25StdTanh
	// BM25 is Redis's older variant, which ignores a document's length.
	BM25
	// TFIDF is TF-IDF divided by the frequency of the document's most frequent word.
	TFIDF
	// TFIDFDocNorm is TF-IDF divided by the document's length.
	TFIDFDocNorm
	// DisMax scores by frequencies alone: it takes their sum for an And, and the greatest for an Or.
	DisMax
	// DocScore is the document's own score, whatever the query is.
	DocScore
)

var scorerNames = []string{
	"BM25STD", "BM25STD.NORM", "BM25STD.TANH", "BM25", "TFIDF", "TFIDF.DOCNORM", "DISMAX", "DOCSCORE",
}

// ParseScorer returns the scorer with the given name, ignoring case.
func ParseScorer(name string) (s Scorer, ok bool) {
	i := slices.Index(scorerNames, strings.ToUpper(name))
	return Scorer(max(i, 0)), i >= 0
}

func (s Scorer) String() string { return scorerNames[s] }

func (s Scorer) isOkapi() bool { return s <= BM25StdTanh }

const (
	// k1 is BM25's saturation parameter: the larger it is, the longer repetitions of a word keep adding to the score. It
	// and k1PlusOne are rounded to single precision, as in Redis.
	k1        = float64(float32(1.2))
	k1PlusOne = float64(float32(k1 + 1))
	// lengthShare is BM25's parameter b: how strongly a frequency is normalized by the document's length.
	lengthShare    = 0.75
	oldLengthShare = 0.5
	// stemShare is the fraction of a field's weight with which an inflected word counts toward the frequency of its stem.
	stemShare = 0.2

	tanhFactor = 4
)

// idf returns the inverse document frequency of a term. some is the number of documents that have the term, and all is
// the total number of documents.
func (s Scorer) idf(some, all int) float64 {
	switch {
	case s.isOkapi():
		return math.Log(1 + (float64(max(all-some, 0))+0.5)/(float64(some)+0.5))
	case s == DisMax:
		return 1
	}
	return math.Logb(1 + float64(all+1)/float64(max(some, 1)))
}

// damping returns the term frequency at which a term reaches half of its maximum score. Only the BM25 scorers, whose
// scores saturate, use it.
func (s Scorer) damping(length, meanLength float64) float64 {
	switch {
	case s == BM25:
		return k1 * (1 - oldLengthShare + oldLengthShare*meanLength)
	case meanLength == 0:
		return k1
	}
	return k1 * (1 - lengthShare + lengthShare*length/meanLength)
}

// term returns the score of one term.
func (s Scorer) term(idf, frequency, damping float64) float64 {
	switch {
	case s.isOkapi():
		return idf * frequency * k1PlusOne / (frequency + damping)
	case s == BM25:
		return idf * frequency / (frequency + damping)
	}
	return idf * frequency
}
