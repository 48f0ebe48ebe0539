package monitor

import (
	"errors"
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

// The types that the monitor's parts share with the shell. They are documented where they are declared.
//
//nolint:revive // aliases
type (
	Action         = env.Action
	Answer         = env.Answer
	Budget         = env.Budget
	Confirm        = env.Confirm
	Conn           = env.Conn
	Connect        = env.Connect
	Crash          = env.Crash
	Disconnect     = env.Disconnect
	Emit           = env.Emit
	Global         = env.Global
	Hurry          = env.Hurry
	KnownSentinel  = env.KnownSentinel
	Level          = env.Level
	LinkID         = env.LinkID
	Note           = env.Note
	Propose        = env.Propose
	Rehearse       = env.Rehearse
	RehearsalReply = env.Reply
	Remark         = warning.Remark
	Resolve        = env.Resolve
	Save           = env.Save
	Script         = env.Script
	Send           = env.Send
	Settings       = env.Settings
	Timings        = env.Timings
)

// The constants that the monitor's parts share with the shell.
const (
	Commands     = env.Commands
	PubSub       = env.PubSub
	Debug        = env.Debug
	Verbose      = env.Verbose
	Notice       = env.Notice
	Warning      = env.Warning
	HelloChannel = observe.HelloChannel
)

// DefaultTimings are stock Sentinel's.
func DefaultTimings() Timings { return env.DefaultTimings() }

// Option is a setting of a primary as an operator writes it; rename-command and failover-budget have a
// second value.
type Option struct {
	Name   string
	Value  string
	Value2 string
}

// Config is what a monitor begins with.
type Config struct {
	ID           string // myid
	CurrentEpoch ledger.Epoch
	Level        int // of the ledger's records that this sentinel reads
	Global       Global
	Primaries    []Settings

	// Templated says that the file has lost its state since the last run, while the log was kept.
	Templated bool
}

// State is what the configuration file has to remember.
type State struct {
	ID           string
	CurrentEpoch ledger.Epoch
	Global       Global
	Primaries    []Settings // by name
}

// The reasons for which an operator's request is refused; the shell has their texts on the wire.
var (
	ErrNoSuchPrimary  = errors.New("no primary has that name")
	ErrDuplicate      = errors.New("a primary has that name already")
	ErrInProgress     = errors.New("a failover is going on")
	ErrNoGoodReplica  = errors.New("no replica can be promoted")
	ErrNoGoodPrimary  = errors.New("the primary knows no FAILOVER")
	ErrOlderMember    = errors.New("a member of the group is of a version that does not know FORCE")
	ErrUnsupported    = errors.New("a member of the group is not known to read the entry")
	ErrNoQuorum       = errors.New("no majority of the group is in contact")
	ErrUnknownOption  = errors.New("no option has that name, or its arguments are too few")
	ErrForcedTarget   = errors.New("FORCE takes a target only to choose between two histories")
	ErrBadValue       = errors.New("an option's value is out of its range")
	ErrScriptsDenied  = errors.New("scripts must not be changed at run time")
	ErrUnknownOutcome = errors.New("the group has not said whether it took the request")
)

// OptionError is a setting that SetPrimary could not take, with what the operator wrote.
type OptionError struct {
	Option Option
	Err    error
}

func (e *OptionError) Error() string { return e.Err.Error() + ": " + e.Option.Name }

// Unwrap is the reason.
func (e *OptionError) Unwrap() error { return e.Err }

// Event is what happened, or what an operator asks.
type Event interface{ event() }

// Reply answers a Send.
type Reply struct {
	Link LinkID
	Seq  uint64
	// Text is the reply as text: a status or a bulk string as it is, an error with its leading '-'. For a transaction
	// it is EXEC's own reply, and Items are the replies inside in the same form.
	Text  string
	Items []string
}

// Rehearsed answers a Rehearse. Failure is the error of the connection, "" if every command that was sent has its
// reply.
type Rehearsed struct {
	ID      uint64
	Replies []RehearsalReply
	Failure string
}

// Standing is this sentinel's place in the group.
type Standing env.Standing

// Trouble is why the group could decide nothing now, with the remedy; "" when it could.
func (s Standing) Trouble() string { return env.Standing(s).Obstacle().String() }

// Tick says that Deadline has come.
type Tick struct{}

// LinkUp says that a connection is ready for commands; LocalIP is its near end.
type LinkUp struct {
	Link    LinkID
	Conn    Conn
	LocalIP string
}

// LinkDown says that a connection is closed, or could not be made. What was sent and not answered never will be.
type LinkDown struct {
	Link   LinkID
	Conn   Conn
	Reason string
}

// HelloHeard is a message on the hello channel of an instance, or, with Link 0, one that was published here.
type HelloHeard struct {
	Link    LinkID
	Payload string
}

// Resolved is what a host name means now; no IP when it means nothing.
type Resolved struct {
	Host string
	IP   string
}

// Applied is an entry that the ledger has applied.
type Applied struct {
	Epoch   ledger.Epoch // the ledger's, after it
	Level   int          // likewise
	Changes []ledger.Change
}

// Restored replaces everything that was agreed: the ledger was loaded from a snapshot.
type Restored struct {
	Epoch     ledger.Epoch
	Level     int
	Primaries []*ledger.Primary
	At        time.Time // the wall clock now, by which the age of their entries is estimated; zero: they count as new
}

// Outcome answers a Propose. No error means that the entry was applied, whether or not the ledger refused a part.
type Outcome struct {
	ID  uint64
	Err error
}

// Confirmed answers a Confirm. No error means that a majority still stood behind the group's log after it was asked,
// and that everything up to that moment has been applied here.
type Confirmed struct {
	ID  uint64
	Err error
}

// The events of operators carry a number of the shell's choice, which the Answer repeats.
type (
	// WatchPrimary begins to watch a primary.
	WatchPrimary struct {
		Req    uint64
		Name   string
		Addr   ledger.Addr
		Quorum int
	}
	// RemovePrimary ends it.
	RemovePrimary struct {
		Req  uint64
		Name string
	}
	// ResetPrimaries forgets what is known about the primaries with these names, but not the primaries.
	ResetPrimaries struct {
		Req   uint64
		Names []string
	}
	// SetPrimary changes settings of a primary, from left to right until one is wrong.
	SetPrimary struct {
		Req     uint64
		Name    string
		Options []Option
	}
	// SetGlobal changes settings of the sentinel itself, which the shell has checked.
	SetGlobal struct {
		Req    uint64
		Global Global
	}
	// SetTimings changes periods, as DEBUG does.
	SetTimings struct {
		Req     uint64
		Timings Timings
	}
	// StartFailover asks for a failover of a primary.
	StartFailover struct {
		Req         uint64
		Name        string
		Coordinated bool
		Force       bool        // promote a replica even if nothing vouches for its data
		Target      ledger.Addr // the only replica that may be promoted; zero for the best
	}
	// RehearseNow asks for a new rehearsal, and is answered when that has ended. With IfStale it is answered at once if
	// the last one is recent, and within a second in any case.
	RehearseNow struct {
		Req     uint64
		Name    string
		IfStale bool
	}
	// PauseFailover holds automatic failovers of a primary back, for a time or, with 0, until ResumeFailover.
	PauseFailover struct {
		Req    uint64
		Name   string
		For    time.Duration
		Reason string
	}
	// ResumeFailover ends a pause.
	ResumeFailover struct {
		Req  uint64
		Name string
	}
	// RecordTask has the group apply a step of an operator's task. The monitor adds the primary's incarnation.
	RecordTask struct {
		Req  uint64
		Task ledger.Task
	}
	// AskVote is stock Sentinel's question whether a primary is down, and for a vote when RunID is not "*".
	AskVote struct {
		Req   uint64
		Addr  ledger.Addr
		Epoch ledger.Epoch
		RunID string
	}
	// SimulateFailure makes this sentinel crash at a step of a failover that it drives.
	SimulateFailure struct {
		Req            uint64
		AfterElection  bool
		AfterPromotion bool
	}
)

func (Tick) event()            {}
func (LinkUp) event()          {}
func (LinkDown) event()        {}
func (Reply) event()           {}
func (Rehearsed) event()       {}
func (HelloHeard) event()      {}
func (Resolved) event()        {}
func (Applied) event()         {}
func (Restored) event()        {}
func (Outcome) event()         {}
func (Confirmed) event()       {}
func (Standing) event()        {}
func (WatchPrimary) event()    {}
func (RemovePrimary) event()   {}
func (ResetPrimaries) event()  {}
func (SetPrimary) event()      {}
func (SetGlobal) event()       {}
func (SetTimings) event()      {}
func (StartFailover) event()   {}
func (RehearseNow) event()     {}
func (PauseFailover) event()   {}
func (ResumeFailover) event()  {}
func (RecordTask) event()      {}
func (AskVote) event()         {}
func (SimulateFailure) event() {}
