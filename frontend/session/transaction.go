package session

import "slices"

// Transaction is an open MULTI.
type Transaction struct {
	Queue Queue
	// Len is the number of queued commands. It stays valid while EXEC drains Queue.
	Len int
	// DB is the database in which the next queued command will run, taking queued SELECTs into account.
	DB int
	// Dirty says that a command was refused while queueing, so EXEC must fail.
	Dirty bool
	// Flags is the union of the queued commands' flags, as command.Flag bits.
	Flags uint64
	// Lacks is the set of flags that at least one queued command does not have.
	Lacks uint64
}

// Add notes a command that is queued, with its flags.
func (t *Transaction) Add(flags uint64) {
	t.Len++
	t.Flags |= flags
	t.Lacks |= ^flags
}

// Forget drops the queued commands. The transaction stays open, so that EXEC can fail.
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
	// Place is the index in the engine's list of watches on this key.
	Place int
}

// CopyArgv copies arguments out of a read buffer: one allocation for the bytes, one for the slices.
func CopyArgv(argv [][]byte) ([][]byte, int) {
	n := ArgvBytes(argv)
	out := slices.Clone(argv)
	MoveArgv(make([]byte, n), out)
	return out, n
}

// MoveArgv copies the arguments into buf, which must be large enough, and points argv at the copies. It returns the
// unused rest of buf.
func MoveArgv(buf []byte, argv [][]byte) (rest []byte) {
	for i, a := range argv {
		n := copy(buf, a)
		argv[i], buf = buf[:n:n], buf[n:]
	}
	return buf
}
