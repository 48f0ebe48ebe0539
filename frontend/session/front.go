package session

import (
	"sync"
	"sync/atomic"

	"valkey/configs"
	"valkey/frontend/acl"
	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/internal/clock"
)

// Front is what a server knows of its clients, and what commands about clients, users and messages work on. It is a
// part of the data engine, and of a sentinel. All exported fields and methods are guarded by its lock.
type Front struct {
	lock    sync.RWMutex // only lanes share it
	writers atomic.Int32 // lanes that wait for the exclusive lock, to which the others give way
	merging sync.Mutex   // orders the lanes' writes to Stats and memory, which they make under the shared lock
	Clock

	Config   *configs.Config
	Commands *command.Catalog
	Clients  *Registry
	Host     Host
	Users    *acl.Users
	ACLLog   acl.Log
	Stats    Stats
	PubSub   PubSub
	Trackers Trackers

	// Listed are the built-in modules that are on. Libraries returns the loaded ones, unless it is nil. See Modules.
	Listed    []Module
	Libraries func() []Module

	// Logins is nil unless the server loads libraries.
	Logins Logins

	// ReplySpace gives a client the memory for long replies; nil leaves that to the heap.
	ReplySpace func(*Client) resp.Space
	// Generation returns the number, below 2048, that tells a primary from those before it. It is nil in a sentinel.
	Generation func() uint64
	// Budget is nil where clients are never closed for the process's limit: in a sentinel, and in a lane.
	Budget Budget

	// Owner is the server that this is a part of.
	Owner Owner

	current *Call // a client's that is executing; nil between commands
	memory  clientMemory
	replies replySettings
	traffic Traffic // at the last reset of the statistics
	next    *Client // whose turn it is in ClientsCron

	draining []*Client
}

// Owner is the server that a Front is a part of, as commands about clients need it.
type Owner interface {
	// Disconnect forgets a client whose link is gone or going: what the owner itself knows of it, then Forget.
	Disconnect(c *Client)
	// Pause holds clients back until a time, Unpause ends that.
	Pause(untilMs clock.Instant, all bool)
	Unpause()
	// Unblock ends a client's wait, as if its time were over or with an error. It returns false if the client does not
	// wait in a way that can be ended so.
	Unblock(c *Client, with error) bool
	// FindsPrimaryItself reports whether a client learns of a failover from redirections, so that sentinels need not
	// close its connection.
	FindsPrimaryItself(c *Client) bool
	// Role is what HELLO tells of it; empty for a server that has none.
	Role() string
}

// Host is what commands about clients ask of the process around the server: its shell implements it.
type Host interface {
	// Log writes a line to the server's log. level is one of LogDebug to LogWarning.
	Log(level int, message string, fields ...LogField)
	// Facts are what only the process knows: ports, run id, start time, loops, descriptors.
	Facts() Facts
	// Usage is what the process has taken of the machine until now. It asks the system: not for the hot path.
	Usage() Usage
	// Traffic is what went over clients' connections since the start.
	Traffic() Traffic
	// LoadUsers reads all users from the ACL file, SaveUsers writes them to it.
	LoadUsers() error
	SaveUsers() error
}

// Options are what Open needs.
type Options struct {
	Config   *configs.Config
	Commands *command.Catalog
	Host     Host
	Owner    Owner
	// Monotonic reads a clock that never goes back, in nanoseconds; nil is that of the process. Tests bring their own.
	Monotonic func() int64
}

// Open makes a zero Front ready: without clients, and with the users that the configuration has from the start.
func (f *Front) Open(o Options) {
	f.Config = o.Config
	f.Commands = o.Commands
	f.Host = o.Host
	f.Owner = o.Owner
	f.Clients = NewRegistry()
	f.Users = acl.New(acl.NewCommands(o.Commands), o.Config.AclPubsubDefault == configs.PubsubAllChannels)
	f.Users.SetPassword(o.Config.Requirepass)
	f.Stats.Errors = make(map[string]uint64)
	f.read = o.Monotonic
}

// Lock takes the lock; every other method wants it held.
func (f *Front) Lock() { f.lock.Lock() }

// TryLock takes the engine lock if it is free.
func (f *Front) TryLock() bool { return f.lock.TryLock() }

// Unlock releases it.
func (f *Front) Unlock() { f.lock.Unlock() }
