package core

import "time"

// Event is what happens to a replica, in the order of a connection's life: Dialing, Met, Answered, then perhaps Opened
// and Copied, then Streams and CaughtUp. Lost may come at any time after Dialing.
type Event interface{ event() }

type (
	// Dialing says that a try begins.
	Dialing struct{}
	// Met says that the primary is connected, and about to be asked.
	Met struct{}
	// Answered is what it decided.
	Answered struct {
		Verdict Verdict
		Place   Position // of the copy; with GoOn the id of the history alone
	}
	// Opened tells of the head of the copy, which has been read.
	Opened struct {
		Lost         bool   // its writer has no data, or began without
		Empty        bool   // it has none
		Unplaced     int64  // it began with a file outside of any history, saved at this Unix time; else 0
		SecondID     string // the history that the writer's continues
		SecondOffset int64  // up to this wire offset
		Broken       bool   // it has ended already
		HasSet       bool   // the sentinels have given its writer a set of strict mode
	}
	// Cleared says that the data has gone to make room for the copy.
	Cleared struct{}
	// Copied says that the copy is the data.
	Copied struct{}
	// Streams says that the stream is executed from now on.
	Streams struct{}
	// CaughtUp says that everything is executed that came while the copy was loaded.
	CaughtUp struct{}
	// Lost says that the connection has ended.
	Lost struct {
		Followed  bool // the stream had begun
		Corrupt   bool // it made no sense, or what is executed of it is not known
		MayReturn bool // the copy that Corrupt asks for is a repair, and the stream can be resumed if that fails
		Silent    bool // nothing came any more
	}
)

func (Dialing) event()  {}
func (Met) event()      {}
func (Answered) event() {}
func (Opened) event()   {}
func (Cleared) event()  {}
func (Copied) event()   {}
func (Streams) event()  {}
func (CaughtUp) event() {}
func (Lost) event()     {}

// Verdict is a primary's answer to a replica.
type Verdict int

// The verdicts.
const (
	GoOn     Verdict = iota // the stream goes on where the replica's history ends
	FullCopy                // a copy of everything comes, and the stream from there
	OldCopy                 // likewise, from a primary that counts no offsets
)

// Action is what a replica is to do, in order.
type Action interface{ action() }

type (
	// Resume takes the stream up; under another id of the history unless that is empty.
	Resume struct{ ID string }
	// Take goes on with the copy: it may replace the data. Discards is how many bytes of the own history it lacks.
	Take struct{ Discards int64 }
	// Leave ends the connection.
	Leave struct{ Why string }
	// Retry tries again after a while.
	Retry struct{ After time.Duration }
	// Note is a line for the log.
	Note struct {
		Warning bool
		Text    string
	}
)

func (Resume) action() {}
func (Take) action()   {}
func (Leave) action()  {}
func (Retry) action()  {}
func (Note) action()   {}
