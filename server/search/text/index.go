package text

import (
	"bytes"
	"math"
	"math/bits"
	"slices"
	"unicode/utf8"

	"valkey/server/search/offheap"
	"valkey/store/mem"
)

// Field says how a field can be searched.
type Field struct {
	// NoStem makes the field match words only as they are written, not by their stems.
	NoStem bool
	// Suffixes lets Suffix queries match in the field.
	Suffixes bool
	// Weight is how many times each word in the field counts toward a score. As in Redis, it is rounded down, but to no
	// less than 1.
	Weight float64
}

// repeats returns how many times one occurrence of a word counts toward its frequency: the field's weight times share,
// rounded down, but at least 1.
func (f Field) repeats(share float32) float64 {
	return max(1, math.Floor(float64(float32(min(f.Weight, weightMax))*share)))
}

// Options configures a new Index.
type Options struct {
	Lexer *Lexer
	// Fields has at most FieldsMax entries.
	Fields []Field
	// Language selects the stemmer. Empty means English.
	Language Language
	// MinStemSize is the length in bytes of the shortest word that can be found by its stem.
	MinStemSize int
	// NoOffsets leaves out the positions of words. A query that needs them fails with ErrNoOffsets.
	NoOffsets bool
	// Allowance returns how many more bytes the arena may commit, as in mem.Options. Nil means no limit.
	Allowance func() int
}

// Index is the inverted index of all text fields of a schema.
type Index struct {
	options Options
	// stemmed has a bit set for each field without NoStem, and reversed for each field with Suffixes.
	stemmed, reversed uint64

	// arena is nil until the first document is set, and again after the last one is deleted.
	arena *mem.Arena
	// words maps each word to the first of its posting lists.
	words dictionary
	// stems maps a key made of a stem, the separator byte [beyond] and a word to that word's item in words. It leaves out
	// words that are their own stem.
	stems dictionary
	// reversals maps the reversed bytes of each word to its item in words. It is empty unless a field has Suffixes.
	reversals dictionary
	records   offheap.Array[ref]

	docs        int
	fieldDocs   [FieldsMax]int
	occurrences int
	// length is the sum of record.length over all documents.
	length   int
	removals int

	tokens []token
	writer recordWriter
}

// ValueSeparator joins several values of one field. A phrase cannot match across two values.
const ValueSeparator = 0x1e

// valueGap is the number of word positions left unused between two values of a field. It exceeds any usual SLOP.
const valueGap = 100

// beyond is a byte that never occurs in UTF-8, and sorts after every byte that does.
const beyond = "\xff"

// New returns an empty index, which takes memory only as it fills.
func New(o Options) *Index {
	ix := &Index{options: o}
	for i, f := range o.Fields {
		if !f.NoStem {
			ix.stemmed |= 1 << i
		}
		if f.Suffixes {
			ix.reversed |= 1 << i
		}
	}
	return ix
}

// Set indexes doc with one value per field, replacing its previous values. A nil value means that the field is absent.
// A value that is not UTF-8 is left out, and Set returns ErrInvalidUTF8. After any other error the document is not in
// the index.
func (ix *Index) Set(doc uint32, values [][]byte) (err error) {
	var fields uint64
	size := 0
	for field, value := range values {
		if !utf8.Valid(value) {
			err = ErrInvalidUTF8
		} else if value != nil {
			fields |= 1 << field
			size += len(value)
		}
	}
	if fields == 0 {
		ix.Delete(doc)
		return err
	}
	ix.remove(doc)
	if err := ix.reserve(doc, size); err != nil {
		return err
	}
	ix.add(doc, fields, values)
	return err
}

// reserve ensures that there is enough memory to index size bytes of text for doc.
func (ix *Index) reserve(doc uint32, size int) error {
	if ix.arena == nil {
		a, err := mem.New(mem.Options{ReserveBytes: indexBytesMax, Allowance: ix.options.Allowance})
		if err != nil {
			return ErrFull
		}
		ix.arena = a
		ix.words = newDictionary(a)
		ix.stems = newDictionary(a)
		ix.reversals = newDictionary(a)
	}
	if !ix.arena.Ensure(size*growthMax, spareBytes) || ix.records.Extend(int(doc)+1) != nil {
		return ErrFull
	}
	return nil
}

func (ix *Index) add(doc uint32, fields uint64, values [][]byte) {
	ix.tokens = ix.tokens[:0]
	length := 0.0
	for field, value := range values {
		if fields>>field&1 == 0 {
			continue
		}
		ix.fieldDocs[field]++
		before := len(ix.tokens)
		ix.addTokens(uint32(field), value)
		length += float64(len(ix.tokens)-before) * ix.options.Fields[field].repeats(1)
	}
	head := record{fields: fields, length: uint32(min(length, math.MaxUint32))}
	slices.Sort(ix.tokens)
	ix.records.Items[doc] = ix.writer.write(ix.arena, head, ix.tokens, !ix.options.NoOffsets)
	for _, u := range ix.writer.uses {
		ix.posting(u.posting).add(ix.arena, doc)
	}
	ix.docs++
	ix.length += int(head.length)
	ix.occurrences += len(ix.tokens)
	if len(ix.tokens) > keptTokensMax {
		ix.tokens, ix.writer = nil, recordWriter{}
	}
}

func (ix *Index) addTokens(field uint32, values []byte) {
	position := uint32(0)
	for value := range bytes.SplitSeq(values, []byte{ValueSeparator}) {
		for word := range ix.options.Lexer.Words(value) {
			ix.tokens = append(ix.tokens, newToken(ix.openPosting(word, field), position))
			position++
		}
		if position < math.MaxInt32 { // The cap keeps position from overflowing, even in the longest value.
			position += valueGap
		}
	}
}

func (ix *Index) posting(r ref) *posting { return at[posting](ix.arena, r) }

// openPosting returns the posting list for word in field, and creates it if necessary.
func (ix *Index) openPosting(word []byte, field uint32) ref {
	item := ix.words.find(word)
	if item == 0 {
		item = ix.words.insert(word, 0)
		ix.eachAlias(word, func(d *dictionary, key []byte) { d.insert(key, item) })
	}
	link := ix.words.value(item)
	for *link != 0 && ix.posting(*link).field != field {
		link = &ix.posting(*link).next
	}
	if *link == 0 {
		*link = ref(ix.arena.Alloc(postingBytes))
		*ix.posting(*link) = posting{word: item, field: field}
	}
	return *link
}

// closePosting frees an empty posting list. If that was the word's last list, it removes the word too.
func (ix *Index) closePosting(r ref) {
	p := *ix.posting(r)
	link := ix.words.value(p.word)
	for *link != r {
		link = &ix.posting(*link).next
	}
	*link = p.next
	ix.arena.Free(mem.Ref(r), postingBytes)
	if *ix.words.value(p.word) == 0 {
		ix.eachAlias(ix.words.key(p.word), func(d *dictionary, key []byte) { d.remove(d.find(key)) })
		ix.words.remove(p.word)
	}
}

// eachAlias calls visit with the key that word has in ix.stems and in ix.reversals, where it has one.
func (ix *Index) eachAlias(word []byte, visit func(d *dictionary, key []byte)) {
	if ix.stemmed != 0 && len(word) >= ix.options.MinStemSize {
		if root := ix.options.Language.Stem(string(word)); root != string(word) {
			visit(&ix.stems, append([]byte(root+beyond), word...))
		}
	}
	if ix.reversed != 0 {
		visit(&ix.reversals, reverse(word))
	}
}

func reverse(word []byte) []byte {
	reversal := slices.Clone(word)
	slices.Reverse(reversal)
	return reversal
}

// Delete removes a document, if it is there.
func (ix *Index) Delete(doc uint32) {
	ix.remove(doc)
	if ix.docs == 0 {
		ix.Close()
	}
}

func (ix *Index) recordOf(doc uint32) ref {
	if int(doc) >= len(ix.records.Items) {
		return 0
	}
	return ix.records.Items[doc]
}

func (ix *Index) remove(doc uint32) {
	r := ix.recordOf(doc)
	if r == 0 {
		return
	}
	uses, _ := body(ix.arena, r)
	for _, u := range uses {
		p := ix.posting(u.posting)
		p.remove(ix.arena, doc)
		if p.blocks.len == 0 {
			ix.closePosting(u.posting)
		}
	}
	head := at[record](ix.arena, r)
	for fields := head.fields; fields != 0; fields &= fields - 1 {
		ix.fieldDocs[bits.TrailingZeros64(fields)]--
	}
	ix.docs--
	ix.length -= int(head.length)
	ix.occurrences -= int(head.occurrences)
	ix.arena.Free(mem.Ref(r), head.bytes())
	ix.records.Items[doc] = 0
	ix.removals++
	if ix.removals%releaseEvery == 0 {
		ix.arena.Age()
		ix.arena.Release(releaseBytes)
	}
}

// Stats are the sizes of an index.
type Stats struct {
	// Terms is the number of distinct words.
	Terms int
	// Occurrences is the number of words in all documents, counting repeats.
	Occurrences int
	Bytes       int
}

// Stats returns the index's sizes.
func (ix *Index) Stats() Stats {
	if ix.arena == nil {
		return Stats{}
	}
	return Stats{Terms: ix.words.tree.Len(), Occurrences: ix.occurrences, Bytes: ix.arena.Used() + ix.records.Bytes()}
}

// Bytes returns the memory in use.
func (ix *Index) Bytes() int { return ix.Stats().Bytes }

// FieldLen returns the number of documents that have a value in a field.
func (ix *Index) FieldLen(field int) int { return ix.fieldDocs[field] }

// Close releases all memory and leaves an empty index.
func (ix *Index) Close() {
	if ix.arena != nil {
		_ = ix.arena.Close() // fails only for a range that is not mapped
		ix.records.Free()
		*ix = *New(ix.options)
	}
}
