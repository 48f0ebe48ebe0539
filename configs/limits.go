package configs

// Limits of what is read, so that no file or argument list can make the start grow without bound.
const (
	fileBytesMax    = 16 << 20 // of one file, and of standard input; nothing larger is written either
	warningsMax     = 100      // warnings about lines that are logged; the rest are counted
	wordBytesMax    = 200      // of a line that a warning quotes
	millisMax       = 1 << 39  // of a time: ten times as much is still a Duration
	includeDepthMax = 16       // files within files
	includeFilesMax = 1024     // files in all
	addressesMax    = 16       // of bind
	backlogMin      = 16 << 10 // bytes of repl-backlog-size
	hashSeedMax     = 256      // bytes of hash-seed
	hostNameMax     = 255      // bytes of cluster-announce-hostname
	ipTextMax       = 45       // bytes of cluster-announce-ip
)
