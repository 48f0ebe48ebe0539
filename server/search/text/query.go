package text

import "github.com/RoaringBitmap/roaring/v2"

// Op is the kind of a query.
type Op uint8

// The kinds. All but And, Or and Docs match words.
const (
	Term   Op = iota // the word, and those with the same stem
	Prefix           // words that begin with Word
	Suffix           // words that end with Word, in fields with Suffixes
	Fuzzy            // words at most Distance edits from Word
	And
	Or
	Docs     // documents that the caller has chosen by other means
	Wildcard // words that match the pattern Word; see MatchWildcard
)

// Role is what the documents of a Docs node stand for, which decides their score.
type Role uint8

// The roles.
const (
	Unscored Role = iota
	AsRange       // a range of numbers or places, which the variants of BM25STD do not count
	AsTag         // a tag, which counts as a word that occurs once
	AsAll         // the query *, which counts as such a word with an IDF of 1
)

// AnySlop is the Slop that sets no limit.
const AnySlop = -1

// Query is a node of a query. The caller bounds the depth.
type Query struct {
	Op Op

	Word     string   // folded
	Fields   uint64   // a bit for each field to look in
	Exact    bool     // a Term does not match by its stem
	Distance int      // an edit inserts, deletes or replaces a character, or swaps two neighbours
	Language Language // stems a Term, if not empty, in place of the index's language

	// Weight multiplies the node's score, if Weighted.
	Weighted bool
	Weight   float64

	Children []*Query

	// Near makes an And ask for matches of its children in one field that do not overlap, with at most Slop other
	// positions between the beginnings of the first and the last, and in the children's order if InOrder. Stop words
	// have no position. A child that matches without words, as Docs does, has no position and sets no condition on them.
	// A phrase is Near and InOrder with Slop 0.
	Near    bool
	Slop    int
	InOrder bool
	// AcrossFields makes Near, also of the nodes below, take a document's fields as one text in their order.
	AcrossFields bool

	Docs *roaring.Bitmap
	As   Role
}

// Limits bounds the work of a search.
type Limits struct {
	Expansions int         // words that a leaf matches at most, the first in its dictionary; 0 is no limit
	Stop       func() bool // polled during a long search; may be nil
}
