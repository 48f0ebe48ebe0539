package configs

// Limits on the input, so that no file or argument list can make startup take unbounded time or memory.
const (
	// fileBytesMax limits the size of one file, and of standard input. A rewrite writes nothing larger either.
	fileBytesMax = 16 << 20
	// warningsMax is how many warnings about lines are logged. Further ones are only counted.
	warningsMax = 100
	// wordBytesMax limits how much of a line a warning quotes.
	wordBytesMax = 200
	// millisMax limits a time in milliseconds, so that ten times as much still fits in a time.Duration.
	millisMax = 1 << 39
	// includeDepthMax limits the nesting of include files.
	includeDepthMax = 16
	// includeFilesMax limits the total number of files read.
	includeFilesMax = 1024
	// addressesMax limits the number of addresses in bind.
	addressesMax = 16
	// backlogMin is the minimum of repl-backlog-size, in bytes.
	backlogMin = 16 << 10
	// hashSeedMax limits the length of hash-seed, in bytes.
	hashSeedMax = 256
	// hostNameMax limits the length of cluster-announce-hostname, in bytes.
	hostNameMax = 255
	// ipTextMax limits the length of cluster-announce-ip, in bytes.
	ipTextMax = 45
)
