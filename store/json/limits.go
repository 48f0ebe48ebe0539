package json

const (
	// DepthMax is how many arrays and objects may enclose a value, whatever is configured. It bounds all recursion.
	DepthMax = 10_000

	// packedMax is the largest content, in bytes, of a string, array or object that is stored packed; a larger one becomes
	// a tree. An edit copies up to that much, and a search within it is linear.
	packedMax = 1024

	// The capacity of tree nodes: a leaf has at most leafBytesMax bytes and leafItemsMax items, unless it holds a single
	// item, and an inner node has at most childrenMax children.
	leafBytesMax = 2048
	leafItemsMax = 128
	childrenMax  = 64

	// heightMax bounds the inner levels of a tree. It is never reached, since each further level takes childrenMax/2 times
	// as many splits.
	heightMax = 12

	// scratchBytesMax is how much memory a Parser or an Editor keeps for its next use.
	scratchBytesMax = 1 << 20
)
