package session

import (
	"sync"
	"sync/atomic"

	"valkey/configs"
	"valkey/frontend/acl"
	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/internal/clock"
	"valkey/protocol/outlook"
)

// Front is a server's client-facing state: its clients, users, subscriptions and statistics. The data engine and the
// sentinel each contain one. All exported fields and methods are guarded by its lock.
type Front struct {
	// lock is the server's lock. Only an event loop that runs reads in parallel (see [Lane]) takes it in shared mode.
	lock sync.RWMutex
	// writers counts the event loops that are waiting for the exclusive lock. Loops that want the shared lock give way to
	// them.
	writers atomic.Int32
	// merging serializes the writes to Stats and memory that event loops make under the shared lock; see [Lane].
	merging sync.Mutex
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
	Stranded outlook.Stranded

	// Listed holds the enabled built-in modules. Libraries, if not nil, returns the modules loaded from shared libraries.
	// [Front.Modules] combines the two.
	Listed    []Module
	Libraries func() []Module

	// Logins lets module libraries take part in authentication. It is nil unless the server can load libraries.
	Logins Logins

	// ReplySpace returns a client's allocator for long replies. If it is nil, they stay on the heap.
	ReplySpace func(*Client) resp.Space
	// Generation returns a number below 2048 that distinguishes a primary from its predecessors. It is nil in a sentinel.
	Generation func() uint64
	// Budget guards the process's memory limit. It is nil in a sentinel, and in an event loop's private Front (see
	// [Lane]); neither closes clients to stay within that limit.
	Budget Budget

	// Owner is the server that contains this Front.
	Owner Owner

	// current is the client call that is executing, or nil between commands.
	current *Call
	memory  clientMemory
	replies replySettings
	// traffic is Host.Traffic as of the last reset of the statistics.
	traffic Traffic
	// next is the client that ClientsCron visits next.
	next *Client

	draining  []*Client
	absentees absentees
}

// Owner is what a Front and the commands about clients need from the server that contains it.
type Owner interface {
	// Disconnect removes a client whose connection is closed or closing from the owner's state, and then calls
	// Front.Forget.
	Disconnect(c *Client)
	// Pause suspends clients' writes, or all of their commands if all is set, until untilMs or a call of Unpause.
	Pause(untilMs clock.Instant, all bool)
	Unpause()
	// Unblock ends a client's wait with the error with, or as a timeout if that is nil. It returns false if the client is
	// not in a wait that can be ended this way.
	Unblock(c *Client, with error) bool
	// FindsPrimaryItself reports whether a client learns of a failover from redirections, so that sentinels need not
	// close its connection.
	FindsPrimaryItself(c *Client) bool
	// Role returns the role that HELLO reports, or "" for a server that has none.
	Role() string
}

// Host is what a Front needs from the process around the server. The server's shell implements it.
type Host interface {
	// Log writes a line to the server's log. level is one of LogDebug to LogWarning.
	Log(level int, message string, fields ...LogField)
	// Facts returns what only the process knows: ports, run id, start time, loops, descriptors.
	Facts() Facts
	// Usage returns the CPU time used so far. It makes system calls, so it is not for the hot path.
	Usage() Usage
	// Traffic returns the totals of all client connections since the start.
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
	// Monotonic reads a clock that never goes back, in nanoseconds. If it is nil, the process's clock is used. Tests
	// substitute their own.
	Monotonic func() int64
}

// Open initializes a zero Front. It has no clients, and only the default user, with the password of requirepass.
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

// Lock takes the server's lock, which must be held for every other method.
func (f *Front) Lock() { f.lock.Lock() }

// TryLock takes the server's lock if it is free, and reports whether it did.
func (f *Front) TryLock() bool { return f.lock.TryLock() }

// Unlock releases the server's lock.
func (f *Front) Unlock() { f.lock.Unlock() }
