package aggregate

const (
	// stagesMax is the most stages of a pipeline, and columnsMax the most names that its rows can have.
	stagesMax  = 1000
	columnsMax = 10_000

	// operandsMax is the most operands of all expressions of a pipeline, and depthMax how deeply they may nest.
	operandsMax = 10_000
	depthMax    = 1000

	// expressionBytesMax limits the total length of a pipeline's expressions, and so the time to compile them.
	expressionBytesMax = 256 << 10

	// bytesMax is the most memory that a pipeline may hold: the values that it keeps, and those made for one row.
	bytesMax = 1 << 30

	// timeFormatBytesMax is the length of the longest format of timefmt and parsetime.
	timeFormatBytesMax = 1024

	// sampleMax is the most values of RANDOM_SAMPLE.
	sampleMax = 1000

	// sortedRowsDefault is how many rows SORTBY keeps if it has no MAX and no LIMIT follows it.
	sortedRowsDefault = 10

	// pollSteps is how many operands or comparisons are computed between two checks for cancellation (run.stop).
	pollSteps = 4096
)
