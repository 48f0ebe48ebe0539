package session

import "slices"

// Transaction is an open MULTI.
type Transaction struct {
	Queue Queue
	Len   int    // of the queue, also while EXEC has taken it
	DB    int    // in which the next command will run: SELECT is queued like others
	Dirty bool   // a command was refused while queueing: EXEC must fail
	Flags uint64 // the union of the queued commands' flags, as command.Flag bits
	// Lacks are the flags that at least one queued command has not.
	Lacks uint64
}

// Add notes a command that is queued, with its flags.
func (t *Transaction) Add(flags uint64) {
	t.Len++
	t.Flags |= flags
	t.Lacks |= ^flags
}

// Forget drops what is queued; the transaction stays open, to fail.
func (t *Transaction) Forget() {
	t.Queue.Free()
	t.Len = 0
	t.Flags = 0
	t.Lacks = 0
}

// Watch is one watched key of one client.
type Watch struct {
	Client *Client
	DB     int
	Key    string
	// Expired is true when the key had already expired at WATCH time: its deletion must not fail EXEC then.
	Expired bool
	Place   int // among the watches of its key: the engine's
}

// CopyArgv copies arguments out of a read buffer: one allocation for the bytes, one for the slices.
func CopyArgv(argv [][]byte) ([][]byte, int) {
	n := ArgvBytes(argv)
	out := slices.Clone(argv)
	MoveArgv(make([]byte, n), out)
	return out, n
}

// MoveArgv replaces arguments by copies in buf, which has room for them, and returns the rest of it.
func MoveArgv(buf []byte, argv [][]byte) (rest []byte) {
	for i, a := range argv {
		n := copy(buf, a)
		argv[i], buf = buf[:n:n], buf[n:]
	}
	return buf
}
