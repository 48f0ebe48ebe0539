package json

const (
	// spaceBytesMax is how much white space INDENT, NEWLINE and SPACE may add to a reply.
	spaceBytesMax = 512 << 20

	// smallBytesMax is the most bytes that a command may add without checking for free memory. The engine always keeps
	// more than that spare.
	smallBytesMax = 16 << 10

	// textBytesMax is the largest call.text buffer with which a call is returned to the pool.
	textBytesMax = 1 << 20
)
