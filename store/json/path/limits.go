package path

const (
	// BytesMax is the maximum length of a path's text.
	BytesMax = 128 << 10
	// descentsMax limits the recursive descents ("..") in a path.
	descentsMax = 20
	// parenthesesMax limits the nesting of parentheses within a filter.
	parenthesesMax = 65
	// repeatsMax is how often the unions of a path may select one value: each [0,0] doubles that.
	repeatsMax = 1024
	// patternClassesMax limits the uses of \d, \s, \w and their negations in one regular expression. Each takes up to 16
	// KB.
	patternClassesMax = 256
	// Evaluating a path with RedisJSON's semantics may take workFree steps and comparisons, or workPerByte for each byte
	// of the document if that is more.
	workFree    = 1 << 24
	workPerByte = 256

	// scratchMax is the largest capacity, in hits or steps, that a Finder keeps between searches.
	scratchMax = 1 << 14
)
