package text

import "github.com/RoaringBitmap/roaring/v2"

// Op is the kind of a query.
type Op uint8

// The kinds of Query. All except And, Or and Docs match words.
const (
	// Term matches Word and, unless Exact is set, the words with the same stem.
	Term Op = iota
	// Prefix matches the words that begin with Word.
	Prefix
	// Suffix matches the words that end with Word, but only in fields with Suffixes.
	Suffix
	// Fuzzy matches the words that are at most Distance edits from Word.
	Fuzzy
	And
	Or
	// Docs matches the documents in Query.Docs, which the caller has chosen by other means.
	Docs
	// Wildcard matches the words that fit the pattern in Word, as MatchWildcard defines it.
	Wildcard
)

// Role says what kind of condition the documents of a Docs node have matched, which decides how they are scored.
type Role uint8

// The roles of a Docs node, which determine how its matches are scored.
const (
	Unscored Role = iota
	// AsRange marks the matches of a range of numbers, points or vectors. The variants of BM25STD do not score them.
	AsRange
	// AsTag marks the matches of a tag, which scores as a word that occurs once.
	AsTag
	// AsAll marks the matches of the query *, which scores as a word that occurs once and has an IDF of 1.
	AsAll
)

// AnySlop is the Slop that sets no limit.
const AnySlop = -1

// Query is a node of a query tree. The caller must bound the tree's depth, since searches recurse over it.
type Query struct {
	Op Op

	// Word must already be case-folded; see Lexer.Fold.
	Word string
	// Fields has a bit set for each field to search.
	Fields uint64
	// Exact keeps a Term from matching by its stem.
	Exact bool
	// Distance is the most edits that Fuzzy allows.
	// An edit inserts, deletes or replaces a character, or swaps two adjacent ones.
	Distance int
	// Language selects the stemmer for a Term. Empty means that of the index.
	Language Language

	// Weight multiplies the node's score if Weighted is true.
	Weighted bool
	Weight   float64
	// SparesStem applies the Weight of a Term only to matches of the word itself, not to matches by its stem.
	SparesStem bool

	Children []*Query

	// Near makes an And require non-overlapping matches of its children within one field. At most Slop other positions may
	// lie between the starts of the first and the last match, and with InOrder the matches must be in the children's
	// order. Stop words have no position. A child that matches without words, such as Docs, has no position and does not
	// constrain the others. A phrase is Near and InOrder with Slop 0.
	Near    bool
	Slop    int
	InOrder bool
	// AcrossFields makes Near, in this node and its descendants, treat a document's fields as one concatenated text.
	AcrossFields bool

	Docs *roaring.Bitmap
	As   Role
}

// Limits bounds the work of a search.
type Limits struct {
	// Expansions is the most words that a leaf expands to; the first in dictionary order are taken. 0 means no limit.
	Expansions int
	// Stop, unless nil, is polled during a long search, which ends once it returns true.
	Stop func() bool
}
