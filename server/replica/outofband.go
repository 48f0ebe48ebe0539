package replica

import "valkey/server/repl"

// Sessions is the table in which a replica stores receipts: its primary's records of which requests have run, for the
// client sessions that survive a failover.
type Sessions interface {
	// HasTable reports whether the server holds receipts (records of which session requests have run), and so could
	// recover the sessions of its last primary.
	HasTable() bool
	// BeginLink is called before anything of a new link's stream.
	BeginLink()
	// TakeOutOfBand handles an out-of-band message: one that the primary sends between two commands of its stream, and
	// that carries receipts (records of which session requests have run).
	TakeOutOfBand(message []byte)
	// BeginForeign is called before the first command of a replication stream that has brought no receipts (records of
	// which session requests have run). WriteForeign is called before each write of such a stream.
	BeginForeign()
	WriteForeign()
}

// isOutOfBand reports whether argv is an out-of-band message: one that carries session receipts between the commands of
// the stream, and does not count towards the replication offset.
func isOutOfBand(argv [][]byte) bool {
	return len(argv) == 2 && string(argv[0]) == repl.OutOfBandCommand
}

// receipting says whether a replication stream comes with receipts: records of which session requests have run.
type receipting uint8

const (
	receiptsUnknown receipting = iota
	receiptsMissing
	receiptsCome
)

// noteForeign tells Sessions that a command is about to run from a stream that has brought no receipts (records of
// which session requests have run).
func (f *primaryLink) noteForeign(isWrite bool) {
	if f.receipts == receiptsUnknown {
		f.receipts = receiptsMissing
		f.r.Sessions.BeginForeign()
	}
	if isWrite {
		f.r.Sessions.WriteForeign()
	}
}

func (f *primaryLink) takeOutOfBand(argv [][]byte) {
	f.receipts = receiptsCome
	f.r.Sessions.TakeOutOfBand(argv[1])
}
