package json

const (
	// spaceBytesMax is how much white space INDENT, NEWLINE and SPACE may add to a reply.
	spaceBytesMax = 512 << 20

	// smallBytesMax is how much a command adds without asking for memory: the engine keeps more than that spare.
	smallBytesMax = 16 << 10

	// textBytesMax is how much memory a call keeps for the text of the next one.
	textBytesMax = 1 << 20
)
