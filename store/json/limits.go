package json

const (
	// DepthMax is how many arrays and objects may enclose a value, whatever is configured. It bounds all recursion.
	DepthMax = 10_000

	// packedMax is how many bytes the content of a stored string, array or object has before it becomes a tree. An edit
	// copies that much, and a search within it is linear.
	packedMax = 1024

	// A leaf holds so many bytes and items at most, unless it has just one, and an inner node so many children.
	leafBytesMax = 2048
	leafItemsMax = 128
	childrenMax  = 64

	// heightMax bounds the inner levels of a tree: each level takes childrenMax/2 times as many splits as the last.
	heightMax = 12

	// scratchBytesMax is how much memory a Parser or an Editor keeps for its next use.
	scratchBytesMax = 1 << 20
)
