package env

import "valkey/sentinel/ledger"

// LinkID identifies a link: the connections to one server or sentinel. An id is never reused.
type LinkID uint64

// Conn selects one of a sentinel's connections to an instance: the one for commands or the one for Pub/Sub.
type Conn uint8

// The connections of a link. A link to a sentinel has only Commands.
const (
	Commands Conn = iota
	PubSub
)

// Action is a request from the monitor to the shell, the code that runs it and does all I/O.
type Action interface{ action() }

// Connect asks the shell to open one connection of a link. Setup are the commands to send first, whose replies are not
// passed on: AUTH, CLIENT SETNAME and, for PubSub, SUBSCRIBE. If Sentinel is set, the other end is a sentinel, and the
// shell logs in before Setup.
type Connect struct {
	Link     LinkID
	Conn     Conn
	Addr     ledger.Addr
	Setup    [][]string
	Sentinel bool
	// Urgent asks the shell to keep trying at short intervals, because the server may be back at any moment.
	Urgent bool
}

// Disconnect closes a connection, or cancels its dial. A LinkDown need not follow.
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

// Rehearse asks for a throwaway connection, to test that a failover could make one (see package rehearsal). The shell
// sends the commands, closes it after the last reply, and answers with one Rehearsed event with the same ID.
// Without commands, it only looks the host's name up.
type Rehearse struct {
	ID      uint64
	Addr    ledger.Addr
	Opening [][]string
	// Queued are commands that must never execute. They are sent only if the last reply to Opening is QUEUED, which proves
	// that a transaction is open.
	Queued [][]string
}

// Reply is one reply on the connection of a Rehearse. An error keeps its leading '-', and Items are the elements of an
// array.
type Reply struct {
	Text  string
	Items []string
}

// Propose asks the shell to propose Data as an entry of the group's log. An Outcome with the same ID follows.
type Propose struct {
	ID   uint64
	Data []byte
}

// Confirm asks the group to confirm that this sentinel has applied everything that is agreed. The monitor does that
// before it acts on a server in the group's name. A Confirmed with the same ID follows.
type Confirm struct{ ID uint64 }

// ProbeDisk asks for a durable write to the disk of the group's log. It is answered by Outcome, unless the disk hangs.
type ProbeDisk struct{ ID uint64 }

// Hurry tells the group that a decision is urgent, so that it replaces a silent leader at once. It has no answer.
type Hurry struct{}

// Level is the log level of an event. Above Debug, an event is also published on the channel with its name.
type Level uint8

// The levels of events.
const (
	Debug Level = iota
	Verbose
	Notice
	Warning
)

// Emit reports a Sentinel event such as +sdown: a line in the log and, above Debug, a message on the channel Name.
type Emit struct {
	Level   Level
	Name    string
	Payload string
}

// Note is a line for the operator's log that is not published as an event.
type Note struct {
	Level Level
	Text  string
}

// Script runs a notification or reconfiguration script.
type Script struct {
	Path string
	Args []string
	// Reconfig marks the client reconfiguration script. It has its own queue, so it never waits for notification scripts.
	Reconfig bool
}

// Save asks for the configuration file to be written.
type Save struct{}

// Resolve asks the shell to resolve a host name. A Resolved event follows.
type Resolve struct{ Host string }

// Answer is the reply to the operator's request with the number Req.
type Answer struct {
	Req uint64
	// Err is one of package monitor's errors, or nil for OK.
	Err error
	// Why explains Err in words; "" if there is no more to say.
	Why string
	// Vote is set in the reply to AskVote.
	Vote Vote
	// N is the number of primaries that ResetPrimaries has reset.
	N int
}

// Vote is the answer to AskVote.
type Vote struct {
	Down bool
	// Leader is the id of the sentinel that got the vote, or "*" for none.
	Leader string
	Epoch  ledger.Epoch
}

// Crash ends the process with exit code 99, for SENTINEL SIMULATE-FAILURE.
type Crash struct{}

func (Connect) action()    {}
func (Disconnect) action() {}
func (Send) action()       {}
func (Rehearse) action()   {}
func (Propose) action()    {}
func (Confirm) action()    {}
func (ProbeDisk) action()  {}
func (Hurry) action()      {}
func (Emit) action()       {}
func (Note) action()       {}
func (Script) action()     {}
func (Save) action()       {}
func (Resolve) action()    {}
func (Answer) action()     {}
func (Crash) action()      {}
