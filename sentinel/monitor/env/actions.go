package env

import "valkey/sentinel/ledger"

// LinkID numbers the links to instances; a number is never used twice.
type LinkID uint64

// Conn is one of the connections of a link.
type Conn uint8

// The connections of a link. A sentinel's link has commands only.
const (
	Commands Conn = iota
	PubSub
)

// Action is something that the shell is to do.
type Action interface{ action() }

// Connect asks for a connection of a link. Setup are the commands that go first on it, whose replies are not read:
// AUTH, CLIENT SETNAME and, for PubSub, SUBSCRIBE. At another sentinel the shell logs in, before that.
type Connect struct {
	Link     LinkID
	Conn     Conn
	Addr     ledger.Addr
	Setup    [][]string
	Sentinel bool
	Urgent   bool // every moment counts until it is there
}

// Disconnect closes a connection, or gives up making it. A LinkDown need not follow.
type Disconnect struct {
	Link LinkID
	Conn Conn
}

// Send sends commands on a link's command connection: one, or a transaction from MULTI to EXEC. One Reply with the
// same Seq follows, unless the connection goes down first.
type Send struct {
	Link     LinkID
	Seq      uint64
	Commands [][]string
}

// Rehearse asks for a connection that belongs to no link, and is closed after its last reply. One Rehearsed with the
// same ID follows.
type Rehearse struct {
	ID      uint64
	Addr    ledger.Addr
	Opening [][]string
	Queued  [][]string // These must never run, so they are sent only if the last reply to Opening is QUEUED.
}

// Reply is one reply on such a connection. An error has its leading '-', and Items are the elements of an array.
type Reply struct {
	Text  string
	Items []string
}

// Propose offers an entry to the group.
type Propose struct {
	ID   uint64
	Data []byte
}

// Confirm asks the group whether what is applied here is all that is agreed, before something is done in its name.
type Confirm struct{ ID uint64 }

// Hurry tells the group that a decision is urgent, so that it replaces a silent leader at once. It has no answer.
type Hurry struct{}

// Level is how loud an event is. All but Debug are published on the channel of their name.
type Level uint8

// The levels of events.
const (
	Debug Level = iota
	Verbose
	Notice
	Warning
)

// Emit is an event of Sentinel's: a line of the log and, above Debug, a message on the channel of its name.
type Emit struct {
	Level   Level
	Name    string
	Payload string
}

// Note is a line for the operator's log alone.
type Note struct {
	Level Level
	Text  string
}

// Script runs a notification or reconfiguration script.
type Script struct {
	Path     string
	Args     []string
	Reconfig bool // it tells clients of a new address: it never waits for a notification
}

// Save asks for the configuration file to be written.
type Save struct{}

// Resolve asks what a host name means.
type Resolve struct{ Host string }

// Answer answers an operator.
type Answer struct {
	Req  uint64
	Err  error  // one of package monitor's errors, nil for OK
	Why  string // its cause in words, "" where there is no more to say
	Vote Vote   // for AskVote
	N    int    // for ResetPrimaries
}

// Vote is the answer to AskVote.
type Vote struct {
	Down   bool
	Leader string // "*" for none
	Epoch  ledger.Epoch
}

// Crash ends the process with exit code 99, as SIMULATE-FAILURE wished.
type Crash struct{}

func (Connect) action()    {}
func (Disconnect) action() {}
func (Send) action()       {}
func (Rehearse) action()   {}
func (Propose) action()    {}
func (Confirm) action()    {}
func (Hurry) action()      {}
func (Emit) action()       {}
func (Note) action()       {}
func (Script) action()     {}
func (Save) action()       {}
func (Resolve) action()    {}
func (Answer) action()     {}
func (Crash) action()      {}
