package rdb

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"strconv"
)

// searchSections extracts index definitions from valkey-search's auxiliary data, and converts them to the commands that
// AuxIndexes holds.
//
// The strings of that data are Protocol Buffers messages. Each section says how many supplements follow it, and one
// kind of section is an index's schema. A supplement is a header followed by chunks, ended by an empty string.
// Supplements hold an index's contents and are skipped, since a backfill rebuilds those.
type searchSections struct {
	commands []byte
	// supplements is how many blocks of index contents (supplements) are left to skip in the current section.
	supplements uint64
	inChunks    bool
	garbled     bool
}

func (s *searchSections) understood() bool {
	return len(s.commands) > 0 && !s.garbled && s.supplements == 0
}

func (s *searchSections) take(text []byte) {
	switch {
	case s.inChunks && len(text) == 0:
		s.inChunks = false
		s.supplements--
	case s.supplements > 0:
		s.inChunks = true
	default:
		section := s.parse(text)
		s.supplements = section.number(sectionSupplements)
		if schema, ok := s.part(section, sectionSchema); ok {
			s.command("SELECT", schema.digits(schemaDB))
			s.command(s.create(schema)...)
		}
	}
}

func (s *searchSections) command(words ...string) {
	s.commands = fmt.Appendf(s.commands, "*%d\r\n", len(words))
	for _, w := range words {
		s.commands = fmt.Appendf(s.commands, "$%d\r\n%s\r\n", len(w), w)
	}
}

// The numbers of the fields of valkey-search's messages, and of the values of its enumerations.
const (
	sectionSupplements, sectionSchema = 2, 3

	schemaName, schemaPrefixes, schemaKeyType, schemaAttributes, schemaDB         = 1, 2, 3, 6, 8
	schemaPunctuation, schemaOffsets, schemaStopWords, schemaStemSize, schemaSkip = 9, 10, 11, 12, 13
	schemaScore, schemaScoreField                                                 = 5, 14
	keyTypeJSON                                                                   = 2

	attributeAlias, attributeIdentifier, attributeIndex = 1, 2, 3
	indexVector, indexNumeric, indexTag, indexText      = 1, 2, 3, 4
	tagSeparator, tagCaseSensitive                      = 1, 2
	textSuffixes, textNoStem, textWeight                = 1, 2, 3

	vectorDimensions, vectorMetric, vectorElements, vectorCapacity, vectorHNSW, vectorFlat = 1, 3, 4, 5, 6, 7
	hnswM, hnswEFConstruction, hnswEFRuntime, flatBlockSize                                = 1, 2, 3, 1
	elementsFloat32                                                                        = 1
)

// stemSizeDefault is the MINSTEMSIZE for a schema that specifies none.
const stemSizeDefault = 4

// create returns the FT.CREATE command for a schema. Anything unsupported is given an argument that FT.CREATE refuses.
func (s *searchSections) create(schema message) []string {
	words := schema.flag([]string{"FT.CREATE", schema.text(schemaName)}, schemaSkip, "SKIPINITIALSCAN")
	if schema.number(schemaKeyType) == keyTypeJSON {
		words = append(words, "ON", "JSON")
	}
	words = schema.list(words, schemaPrefixes, "PREFIX")
	// valkey-search 1.0 has no text fields, and so no punctuation.
	if punctuation := schema.text(schemaPunctuation); punctuation != "" {
		stemSize := strconv.FormatUint(cmp.Or(schema.number(schemaStemSize), stemSizeDefault), 10)
		words = append(words, "PUNCTUATION", punctuation, "MINSTEMSIZE", stemSize, "NOOFFSETS")
		words = schema.list(schema.flag(words, schemaOffsets, "WITHOFFSETS"), schemaStopWords, "STOPWORDS")
	}
	if field := schema.text(schemaScoreField); field != "" {
		words = append(words, "SCORE_FIELD", field)
	}
	words = append(schema.factor(words, schemaScore, "SCORE"), "SCHEMA")
	for _, f := range schema[schemaAttributes] {
		a := s.parse(f.bytes)
		index, _ := s.part(a, attributeIndex)
		words = s.fieldType(append(words, a.text(attributeIdentifier), "AS", a.text(attributeAlias)), index)
	}
	return words
}

func (s *searchSections) fieldType(words []string, index message) []string {
	if tag, ok := s.part(index, indexTag); ok {
		return tag.flag(append(words, "TAG", "SEPARATOR", tag.text(tagSeparator)), tagCaseSensitive, "CASESENSITIVE")
	}
	if text, ok := s.part(index, indexText); ok {
		words = text.factor(append(words, "TEXT"), textWeight, "WEIGHT")
		return text.flag(text.flag(words, textSuffixes, "WITHSUFFIXTRIE"), textNoStem, "NOSTEM")
	}
	if _, ok := s.part(index, indexNumeric); ok {
		return append(words, "NUMERIC")
	}
	v, _ := s.part(index, indexVector)
	if v.number(vectorElements) != elementsFloat32 {
		return append(words, "UNKNOWN")
	}
	algorithm, options := "FLAT", []string{
		"TYPE", "FLOAT32", "DIM", v.digits(vectorDimensions), "INITIAL_CAP", v.digits(vectorCapacity),
		"DISTANCE_METRIC", map[uint64]string{1: "L2", 2: "IP", 3: "COSINE"}[v.number(vectorMetric)],
	}
	if flat, ok := s.part(v, vectorFlat); ok {
		options = append(options, "BLOCK_SIZE", flat.digits(flatBlockSize))
	} else {
		h, _ := s.part(v, vectorHNSW)
		algorithm, options = "HNSW", append(options,
			"M", h.digits(hnswM), "EF_CONSTRUCTION", h.digits(hnswEFConstruction), "EF_RUNTIME", h.digits(hnswEFRuntime))
	}
	return append(append(words, "VECTOR", algorithm, strconv.Itoa(len(options))), options...)
}

// message is a Protocol Buffers message: the values of each field, by its number.
type message map[uint64][]messageValue

type messageValue struct {
	number uint64
	bytes  []byte
}

// The wire types of a message's values.
const wireVarint, wire64, wireBytes, wire32 = 0, 1, 2, 5

func (s *searchSections) parse(b []byte) message {
	m := message{}
	varint := func() uint64 {
		v, n := binary.Uvarint(b)
		b, s.garbled = b[max(n, 0):], s.garbled || n <= 0
		return v
	}
	for len(b) > 0 && !s.garbled {
		var v messageValue
		var size uint64
		key := varint()
		switch key & 7 {
		case wireVarint:
			v.number = varint()
		case wireBytes:
			size = varint()
		case wire64:
			size = 8
		case wire32:
			size = 4
		default:
			s.garbled = true
		}
		if s.garbled = s.garbled || size > uint64(len(b)); !s.garbled {
			v.bytes, b = b[:size], b[size:]
			m[key>>3] = append(m[key>>3], v)
		}
	}
	return m
}

// part parses a field of m that holds a nested message, and reports whether the field is set.
func (s *searchSections) part(m message, field uint64) (message, bool) {
	return s.parse(m.last(field).bytes), len(m[field]) > 0
}

func (m message) last(field uint64) (v messageValue) {
	if values := m[field]; len(values) > 0 {
		v = values[len(values)-1]
	}
	return v
}

func (m message) number(field uint64) uint64 { return m.last(field).number }
func (m message) digits(field uint64) string { return strconv.FormatUint(m.number(field), 10) }
func (m message) text(field uint64) string   { return string(m.last(field).bytes) }

// flag appends a word if a field is true.
func (m message) flag(words []string, field uint64, word string) []string {
	if m.number(field) != 0 {
		return append(words, word)
	}
	return words
}

// factor appends word and the value of a float or double field, unless the field is missing or 1.
func (m message) factor(words []string, field uint64, word string) []string {
	value, b := 1.0, m.last(field).bytes
	switch len(b) {
	case 4:
		value = float64(math.Float32frombits(binary.LittleEndian.Uint32(b)))
	case 8:
		value = math.Float64frombits(binary.LittleEndian.Uint64(b))
	}
	if value == 1 {
		return words
	}
	return append(words, word, strconv.FormatFloat(value, 'f', -1, 8*len(b)))
}

// list appends word, the number of strings in a repeated field, and the strings.
func (m message) list(words []string, field uint64, word string) []string {
	words = append(words, word, strconv.Itoa(len(m[field])))
	for _, v := range m[field] {
		words = append(words, string(v.bytes))
	}
	return words
}
