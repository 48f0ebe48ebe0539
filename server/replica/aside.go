package replica

import "valkey/server/repl"

// Sessions is what a replica asks of the kept sessions.
type Sessions interface {
	// HasTable reports whether the server could answer for the sessions of its last primary.
	HasTable() bool
	// TakeAside takes a message that the primary has sent beside its stream.
	TakeAside(message []byte)
	// BeginForeign precedes the first command of a stream that has brought no such message, and WriteForeign each write.
	BeginForeign()
	WriteForeign()
}

// isAside reports whether a command is such a message, which is no part of the history.
func isAside(argv [][]byte) bool { return len(argv) == 2 && string(argv[0]) == repl.AsideCommand }

// receipting says whether a link's stream comes with receipts.
type receipting uint8

const (
	receiptsUnknown receipting = iota
	receiptsMissing
	receiptsCome
)

// noteForeign precedes a command of a stream that has brought no message aside.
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
