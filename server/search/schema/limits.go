package schema

import "math"

// Limits holds the limits that Parse enforces on an index definition.
type Limits struct {
	Prefixes, Fields int
	// TagNameBytes and NumberNameBytes bound the length of the identifier of a TAG and a NUMERIC field.
	TagNameBytes, NumberNameBytes int
	Dimensions                    int
	M, EFConstruction, EFRuntime  int

	// Lenient lifts the rules that valkey-search applies only to new indexes, and RediSearch not at all. They concern
	// punctuation in aliases, hash tags in names and prefixes, and INITIAL_CAP and BLOCK_SIZE.
	Lenient bool
	// WholeJSONTags selects RediSearch's rule that a TAG field of JSON documents does not split strings unless it has a
	// SEPARATOR. The parser then adds an explicit SEPARATOR to Schema.Words, so that the stored definition means the same
	// without this setting.
	WholeJSONTags bool
}

// Widest holds the most permissive limits. They apply to a definition that has already been accepted: by a primary,
// before a restart, or by any release of valkey-search.
var Widest = Limits{
	Prefixes: math.MaxInt, Fields: 10_000, TagNameBytes: math.MaxInt, NumberNameBytes: math.MaxInt, Dimensions: 64_000,
	M: math.MaxInt, EFConstruction: math.MaxInt, EFRuntime: math.MaxInt, Lenient: true,
}

const (
	// TextFieldsMax is how many TEXT fields an index can have: each has a bit in a mask.
	TextFieldsMax = 64
	// WeightMax bounds the weight of a field or of a part of a query.
	WeightMax = 1e9

	// capacityMax is the largest INITIAL_CAP or BLOCK_SIZE, unless the limits are Lenient.
	capacityMax = 10_000_000
)
