package text

import (
	"iter"
	"slices"
	"unicode/utf8"
)

// speller computes the edit distance (optimal string alignment) between a pattern and a word that grows and shrinks at
// its end. Row i of the table holds the distances between the word's first i characters and the pattern's prefixes of
// length i−limit to i+limit; all other distances exceed limit.
type speller struct {
	pattern []rune
	limit   int
	word    []rune
	rows    []int
}

func newSpeller(pattern string, limit int) *speller {
	s := &speller{pattern: []rune(pattern), limit: limit}
	for j := -limit; j <= limit; j++ {
		s.rows = append(s.rows, max(j, 0))
	}
	return s
}

// cell returns the distance between the word's first i characters and the pattern's first j, or more than the limit.
func (s *speller) cell(i, j int) int {
	if j < max(0, i-s.limit) || j > min(len(s.pattern), i+s.limit) {
		return s.limit + 1
	}
	return s.rows[i*(2*s.limit+1)+j-i+s.limit]
}

// put truncates the word to index characters and appends c. It reports whether any word with that prefix can still be
// within the limit.
func (s *speller) put(index int, c rune) bool {
	i, width := index+1, 2*s.limit+1
	s.word, s.rows = append(s.word[:index], c), s.rows[:i*width]
	for j := i - s.limit; j <= i+s.limit; j++ {
		distance := min(s.cell(i-1, j), s.cell(i, j-1), s.cell(i-1, j-1)) + 1
		if j < 0 || j > len(s.pattern) {
			distance = s.limit + 1
		} else if j > 0 && c == s.pattern[j-1] {
			distance = min(distance, s.cell(i-1, j-1))
		} else if i > 1 && j > 1 && c == s.pattern[j-2] && s.word[i-2] == s.pattern[j-1] {
			distance = min(distance, s.cell(i-2, j-2)+1)
		}
		s.rows = append(s.rows, distance)
	}
	return slices.Min(s.rows[i*width:]) <= s.limit
}

// spell reports whether word is within the edit limit of the pattern. If a prefix of word already rules out a match, it
// also returns that prefix as hopeless.
func (s *speller) spell(word []byte) (matches bool, hopeless []byte) {
	index := 0
	for end := 0; end < len(word); index++ {
		c, size := utf8.DecodeRune(word[end:])
		end += size
		if known := index < len(s.word) && s.word[index] == c; !known && !s.put(index, c) {
			s.word = s.word[:index]
			return false, word[:end]
		}
	}
	return s.cell(index, len(s.pattern)) <= s.limit, nil
}

// Suggestion is an indexed word that Similar found close to the word asked for.
type Suggestion struct {
	Word string
	// Documents is the number of documents that have the word in any of the fields searched.
	Documents int
}

// Similar returns, sorted, the words in the given fields that are at most distance edits from word, including word
// itself. word must be case-folded.
func (ix *Index) Similar(word string, distance int, fields uint64, limits Limits) (words []Suggestion, err error) {
	if ix.arena == nil {
		return nil, nil
	}
	s := searcher{ix: ix, limits: limits}
	for item := range s.similar(word, distance) {
		var found node
		if !s.addWord(&found, item, fields) {
			continue
		}
		words = append(words, Suggestion{string(ix.words.key(item)), s.countDocs(found.postings)})
		if len(words) == limits.Expansions {
			break
		}
	}
	if s.stopped {
		return nil, ErrStopped
	}
	return words, nil
}

// similar yields the words that are at most distance edits from pattern, sorted. It seeks past all words whose prefix
// rules out a match.
func (s *searcher) similar(pattern string, distance int) iter.Seq[ref] {
	return func(yield func(ref) bool) {
		words, speller := &s.ix.words, newSpeller(pattern, max(distance, 0))
		var behind []byte
		for cursor := words.seek(nil); !s.stops(4); {
			item := itemOf(cursor.Next())
			if item == 0 {
				return
			}
			matches, hopeless := speller.spell(words.key(item))
			if matches && !yield(item) {
				return
			}
			if hopeless != nil {
				behind = append(append(behind[:0], hopeless...), beyond...)
				cursor = words.seek(behind)
			}
		}
	}
}
