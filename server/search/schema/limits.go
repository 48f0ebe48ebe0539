package schema

// Limits bound a definition.
type Limits struct {
	Prefixes, Fields              int
	TagNameBytes, NumberNameBytes int // of a field's identifier
	Dimensions                    int
	M, EFConstruction, EFRuntime  int
}

// Widest are the most that directives can allow. A definition that was accepted once, by a primary or before a restart,
// is held only to these.
var Widest = Limits{
	Prefixes: 16, Fields: 10_000, TagNameBytes: 10_000, NumberNameBytes: 256, Dimensions: 64_000,
	M: MMax, EFConstruction: 1_000_000, EFRuntime: 1_000_000,
}

const (
	// MMax bounds the links of a vector in a graph: each vector has room for twice as many, at four bytes each.
	MMax = 512
	// TextFieldsMax is how many TEXT fields an index can have: each has a bit in a mask.
	TextFieldsMax = 64

	capacityMax = 10_000_000 // INITIAL_CAP and BLOCK_SIZE
)
