package monitor

import (
	"errors"
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

// The types that the monitor's parts share with the shell, the code that does its I/O. They are documented where they
// are declared.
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
	ProbeDisk      = env.ProbeDisk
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

// The constants that the monitor's parts share with the shell, the code that does its I/O.
const (
	Commands     = env.Commands
	PubSub       = env.PubSub
	Debug        = env.Debug
	Verbose      = env.Verbose
	Notice       = env.Notice
	Warning      = env.Warning
	HelloChannel = observe.HelloChannel
)

// DefaultTimings returns stock Sentinel's default periods.
func DefaultTimings() Timings { return env.DefaultTimings() }

// Option is a setting of a primary as an operator writes it; rename-command, failover-budget and move-from have a
// second value.
type Option struct {
	Name   string
	Value  string
	Value2 string
}

// Config is the initial state of a monitor, mostly from the configuration file.
type Config struct {
	// ID is this sentinel's id (myid).
	ID           string
	CurrentEpoch ledger.Epoch
	// Level is the newest version of the ledger's record format that this sentinel can read.
	Level     int
	Global    Global
	Primaries []Settings

	// Templated is set if the configuration file has lost its saved state since the last run, as when it is generated
	// again from a template, while the group's log was kept.
	Templated bool
}

// State is what the configuration file has to remember.
type State struct {
	ID           string
	CurrentEpoch ledger.Epoch
	Global       Global
	// Primaries is sorted by name.
	Primaries []Settings
}

// The reasons for which an operator's request is refused. The code that runs the monitor maps them to the error replies
// that clients see.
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

// Unwrap returns the reason why the option was refused.
func (e *OptionError) Unwrap() error { return e.Err }

// Event is an input to [Monitor.Step]: something that happened, or an operator's request.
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

// Rehearsed is the result of a Rehearse, a test connection. Failure is the connection's error, or "" if every command
// that was sent has its reply.
type Rehearsed struct {
	ID      uint64
	Replies []RehearsalReply
	Failure string
}

// StatusAsked says that another sentinel or an operator is about to read [Monitor.Readiness].
type StatusAsked struct{}

// Tick says that the time returned by [Monitor.Deadline] has come.
type Tick struct{}

// LinkUp says that a connection is ready for commands. LocalIP is its local address.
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

// HelloHeard is a message on a server's hello channel. With Link 0 it is a hello that was sent to this sentinel's own
// port.
type HelloHeard struct {
	Link    LinkID
	Payload string
}

// Resolved answers a Resolve. IP is "" if Host does not resolve.
type Resolved struct {
	Host string
	IP   string
}

// Applied is an entry that the ledger has applied.
type Applied struct {
	// Epoch is the ledger's epoch after the entry.
	Epoch ledger.Epoch
	// Level is the version of the ledger's record format after the entry.
	Level   int
	Changes []ledger.Change
}

// Held says that all front ports of a primary have heard what Holds or Pauses says.
type Held struct{ Name string }

// Carried says that a front port of a primary would carry its sessions to the old server of a move; see Pauses.
type Carried struct{ Name string }

// Restored replaces everything that was agreed: the ledger was loaded from a snapshot.
type Restored struct {
	Epoch     ledger.Epoch
	Level     int
	Primaries []*ledger.Primary
	// At is the current wall-clock time, from which the age of the restored entries is estimated. If it is zero, they
	// count as new.
	At time.Time
}

// Outcome is the result of a Propose. A nil Err means that the log entry was applied, even if the ledger refused some
// of its records.
type Outcome struct {
	ID  uint64
	Err error
}

// Confirmed answers a Confirm. A nil Err means that a majority still backed the group's log after the Confirm was
// issued, and that every entry up to that moment has been applied here.
type Confirmed struct {
	ID  uint64
	Err error
}

// The requests of operators. Req is a number that the caller chooses, and that the Answer repeats.
type (
	// WatchPrimary begins to watch a primary.
	WatchPrimary struct {
		Req    uint64
		Name   string
		Addr   ledger.Addr
		Quorum int
	}
	// RemovePrimary stops watching a primary.
	RemovePrimary struct {
		Req  uint64
		Name string
	}
	// ResetPrimaries forgets the discovered replicas and sentinels of the named primaries, which stay watched.
	ResetPrimaries struct {
		Req   uint64
		Names []string
	}
	// SetPrimary changes settings of a primary. It applies Options in order, and stops at the first invalid one.
	SetPrimary struct {
		Req     uint64
		Name    string
		Options []Option
	}
	// SetGlobal changes settings of the sentinel itself, which the caller has validated.
	SetGlobal struct {
		Req    uint64
		Global Global
	}
	// SetTimings changes the monitor's periods, for SENTINEL DEBUG.
	SetTimings struct {
		Req     uint64
		Timings Timings
	}
	// StartFailover asks for a failover of a primary.
	StartFailover struct {
		Req         uint64
		Name        string
		Coordinated bool
		// Force allows promoting a replica that is not shown to have the primary's data.
		Force bool
		// Target is the only replica that may be promoted; zero means the best one.
		Target ledger.Addr
	}
	// RefreshReports has the servers of a strict fleet asked for their state at once; see [Monitor.Refreshed].
	RefreshReports struct {
		Req  uint64
		Name string
	}
	// RehearseNow asks for a new rehearsal, a test of the connections that a failover would need, and is answered when
	// that has ended. With IfStale it is answered at once if the last rehearsal is recent, and within a second in any
	// case.
	RehearseNow struct {
		Req     uint64
		Name    string
		IfStale bool
	}
	// PauseFailover suspends automatic failovers of a primary for the duration For or, if that is 0, until ResumeFailover.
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
	// RecordTask proposes to record a step of an operator's task, such as an upgrade, in the sentinels' Raft log. The
	// monitor fills in the primary's incarnation (the log index at which watching it began).
	RecordTask struct {
		Req  uint64
		Task ledger.Task
	}
	// AskVote is stock Sentinel's IS-PRIMARY-DOWN-BY-ADDR: it asks whether the primary at Addr is down and, unless RunID
	// is "*", for a vote for that sentinel in Epoch.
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
func (Held) event()            {}
func (Carried) event()         {}
func (Outcome) event()         {}
func (Confirmed) event()       {}
func (StatusAsked) event()     {}
func (Standing) event()        {}
func (WatchPrimary) event()    {}
func (RemovePrimary) event()   {}
func (ResetPrimaries) event()  {}
func (SetPrimary) event()      {}
func (SetGlobal) event()       {}
func (SetTimings) event()      {}
func (StartFailover) event()   {}
func (RefreshReports) event()  {}
func (RehearseNow) event()     {}
func (PauseFailover) event()   {}
func (ResumeFailover) event()  {}
func (RecordTask) event()      {}
func (AskVote) event()         {}
func (SimulateFailure) event() {}
