package replica

import "valkey/server/repl"

// Sessions is the table in which a replica stores the receipts of its primary's kept sessions.
type Sessions interface {
	// HasTable reports whether the server holds receipts, and so could answer for the sessions of its last primary.
	HasTable() bool
	// TakeAside handles an aside message, in which the primary sends receipts between two commands of its stream.
	TakeAside(message []byte)
	// BeginForeign is called before the first command of a stream that has brought no aside message. WriteForeign is
	// called before each write of such a stream.
	BeginForeign()
	WriteForeign()
}

// isAside reports whether argv is an aside message, which does not count towards the replication offset.
func isAside(argv [][]byte) bool { return len(argv) == 2 && string(argv[0]) == repl.AsideCommand }

// receipting says whether a link's stream comes with receipts.
type receipting uint8

const (
	receiptsUnknown receipting = iota
	receiptsMissing
	receiptsCome
)

// noteForeign tells Sessions that a command is about to run from a stream that has brought no receipts.
func (f *primaryLink) noteForeign(isWrite bool) {
	if f.receipts == receiptsUnknown {
		f.receipts = receiptsMissing
		f.r.Sessions.BeginForeign()
	}
	if isWrite {
		f.r.Sessions.WriteForeign()
	}
}

func (f *primaryLink) takeAside(argv [][]byte) {
	f.receipts = receiptsCome
	f.r.Sessions.TakeAside(argv[1])
}
