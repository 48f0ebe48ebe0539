package monitor

import (
	"errors"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

// The types that the monitor's parts share with the shell. They are documented where they are declared.
//
//nolint:revive // aliases
type (
	Action        = env.Action
	Answer        = env.Answer
	Confirm       = env.Confirm
	Conn          = env.Conn
	Connect       = env.Connect
	Crash         = env.Crash
	Disconnect    = env.Disconnect
	Emit          = env.Emit
	Global        = env.Global
	KnownSentinel = env.KnownSentinel
	Level         = env.Level
	LinkID        = env.LinkID
	Note          = env.Note
	Propose       = env.Propose
	Remark        = warning.Remark
	Resolve       = env.Resolve
	Save          = env.Save
	Script        = env.Script
	Send          = env.Send
	Settings      = env.Settings
	Timings       = env.Timings
)

// The constants that the monitor's parts share with the shell.
const (
	Commands, PubSub                = env.Commands, env.PubSub
	Debug, Verbose, Notice, Warning = env.Debug, env.Verbose, env.Notice, env.Warning
	HelloChannel                    = observe.HelloChannel
)

// DefaultTimings are stock Sentinel's.
func DefaultTimings() Timings { return env.DefaultTimings() }

// Option is a setting of a primary as an operator writes it; only rename-command has a second value.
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
	ErrNoQuorum       = errors.New("no majority of the group is in contact")
	ErrUnknownOption  = errors.New("no option has that name, or its arguments are too few")
	ErrBadValue       = errors.New("an option's value is out of its range")
	ErrScriptsDenied  = errors.New("scripts must not be changed at run time")
	ErrUnknownOutcome = errors.New("the group has not said whether it took the failover")
)

// OptionError is a setting that SetPrimary could not take, with what the operator wrote.
type OptionError struct {
	Option Option
	Err    error
}

func (e *OptionError) Error() string { return e.Err.Error() + ": " + e.Option.Name }

// Unwrap is the reason.
func (e *OptionError) Unwrap() error { return e.Err }
