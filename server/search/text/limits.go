package text

const (
	// FieldsMax is the most fields of an index.
	FieldsMax = 64

	// indexBytesMax is the most memory that an index can use, which is as much as a 32-bit ref can address.
	indexBytesMax = 32 << 30

	// growthMax is the most bytes by which the index grows per byte of text, in addition to spareBytes.
	growthMax  = 64
	spareBytes = 512 << 10

	// blockDocsMax is the most documents in one block of a posting list. It bounds how much an insert has to move.
	blockDocsMax = 256

	// stemBytesMax is the length of the longest word that is stemmed.
	stemBytesMax = 256

	// weightMax caps the weight of a field; larger weights act like this one.
	weightMax = 1 << 24

	// keptTokensMax is the largest token buffer, in tokens, that is kept for the next document.
	keptTokensMax = 1 << 16

	// releaseEvery is the number of removed documents after which up to releaseBytes of free pages return to the system.
	releaseEvery = 256
	releaseBytes = 4 << 20

	// rankBatch is the number of documents whose records are prefetched together for scoring.
	rankBatch = 32

	// pollSteps is how many words, blocks or positions a search looks at between two calls of Limits.Stop.
	pollSteps = 512
)
