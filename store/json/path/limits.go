package path

const (
	// BytesMax is the length of a path.
	BytesMax = 128 << 10
	// descentsMax is how many recursive descents a path has.
	descentsMax = 20
	// parenthesesMax is how deeply they are nested within a filter.
	parenthesesMax = 65
	// repeatsMax is how often the unions of a path may select one value: each [0,0] doubles that.
	repeatsMax = 1024
	// patternClassesMax is how many of \d, \s, \w and their opposites a regular expression has. Each takes up to 16 KB.
	patternClassesMax = 256
	// A search in RedisJSON's reading may take workFree steps and comparisons, or workPerByte for each byte of the
	// document if that is more.
	workFree    = 1 << 24
	workPerByte = 256

	// scratchMax is for how many hits or steps a Finder keeps memory.
	scratchMax = 1 << 14
)
