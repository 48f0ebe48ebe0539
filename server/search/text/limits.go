package text

const (
	// FieldsMax is the most fields of an index.
	FieldsMax = 64

	// indexBytesMax is the most memory of an index: what a ref of 32 bits can name.
	indexBytesMax = 32 << 30

	// growthMax is the most bytes that the index grows by for a byte of text, beyond spareBytes.
	growthMax  = 64
	spareBytes = 512 << 10

	// blockDocsMax is the most documents of a block, and bounds what an insert moves.
	blockDocsMax = 256

	// stemBytesMax is the length of the longest word that is stemmed.
	stemBytesMax = 256

	// weightMax is the greatest weight of a field that makes a difference.
	weightMax = 1 << 24

	// keptTokensMax is the most tokens whose buffer is kept for the next document.
	keptTokensMax = 1 << 16

	// releaseEvery is the number of removed documents after which up to releaseBytes of free pages return to the system.
	releaseEvery = 256
	releaseBytes = 4 << 20

	// rankBatch is how many documents are fetched from memory together, to be scored.
	rankBatch = 32

	// pollSteps is how many words, blocks or positions a search looks at between two calls of Limits.Stop.
	pollSteps = 512
)
