package engine

import (
	"context"
	"crypto/tls"
	"time"

	"valkey/frontend/session"
	"valkey/frontend/syncset"
)

// The interfaces in this file are what commands ask of the process around the engine, beside session.Host. The shell
// implements them.

// Process is the process itself.
type Process interface {
	// Shutdown asks the server to stop, on behalf of somebody as the log shows it. It returns an error that the client
	// is told, or nil once the stop is under way; waiting says that the client has to wait for that.
	Shutdown(o ShutdownOptions, by string) (waiting bool, err error)
	// CancelShutdown ends a shutdown that waits, and reports whether there was one.
	CancelShutdown() bool
	// RewriteConfig writes the present configuration to the file that the server was started with; all includes what
	// is at its default.
	RewriteConfig(all bool) error
	// Certificates describes the certificates that TLS is configured with.
	Certificates() Certificates
	// SystemMemory asks the system how many bytes of the process are resident, and how many the machine has.
	SystemMemory() (resident, machine uint64)
}

// Storage is what the server keeps of its data on the disk.
type Storage interface {
	// Persistence is how loading and saving stand.
	Persistence() Persistence
	// ResetStats sets its counters back: CONFIG RESETSTAT.
	ResetStats()
	// Save saves the data set while everybody waits.
	Save() error
	// BackgroundSave does what BGSAVE asks for and returns the reply; inExec is inside a transaction, at whose end a
	// save would begin.
	BackgroundSave(r SaveRequest, inExec bool) (string, error)
	// RewriteLog does what BGREWRITEAOF asks for and returns the reply; inExec is as for BackgroundSave.
	RewriteLog(inExec bool) (string, error)
	// HurryLog has the append-only file synced now, where appendfsync everysec would do it within a second.
	HurryLog()
	// Flushed hears that a command has emptied all databases.
	Flushed()
}

// Topology is the server's role: its primary, and the failover under way.
type Topology interface {
	// Replication is how that stands.
	Replication() Replication
	// Primary is the address, host:port, of the primary that this server copies; empty when it copies none.
	Primary() string
	// Replicate makes the server a replica of a primary, and Promote a primary: REPLICAOF.
	Replicate(host string, port int64)
	Promote()
	// SendAck tells the primary how far this replica is, once what it has sent by now is executed.
	SendAck()
	// Failover begins to hand this server's role to a replica; AbortFailover ends that.
	Failover(o FailoverOptions) error
	AbortFailover() error
}

// Replicas is the side that serves this server's replicas.
type Replicas interface {
	// Synchronize begins to copy the data to a client: PSYNC and SYNC. It returns an error that the client is told.
	Synchronize(c *session.Client, s Sync) error
	// Acknowledged is told that a replica has said how far it is.
	Acknowledged(c *session.Client)
	// Dropped is told that a replica is gone.
	Dropped(c *session.Client)
	// AwaitsStream reports whether a client gets a snapshot whose replica has yet to ask for the stream on its other
	// connection.
	AwaitsStream(id uint64) bool
	// Obey carries out a sentinel's order about the set of replicas in strict mode.
	Obey(o syncset.Order) syncset.Report
}

// Migrator carries keys to other servers.
type Migrator interface {
	// Migrate carries the keys of a migration; from then on the migration is the Migrator's, which ends it.
	Migrate(m *Migration)
	// MigrationLinks is how many connections it keeps for that.
	MigrationLinks() int
}

// Debug is what DEBUG asks of the process, for tests.
type Debug interface {
	// Reload saves and loads the data set.
	Reload(r Reload) error
	// LoadLog replaces the data by what the append-only file has.
	LoadLog() error
	// SlowLog makes every write of that file take longer.
	SlowLog(d time.Duration)
	// StopAtCopies has the process stop itself when it has sent a full copy, and before it asks for a stream whose copy
	// comes over a second connection.
	StopAtCopies(on bool)
	// KeepStreams says how long a stream is kept whose replica has yet to ask for it.
	KeepStreams(d time.Duration)
	// PauseSweep stops taking memory back from idle connections, or lets it go on.
	PauseSweep(on bool)
}

// Workers are the goroutines that a command's work can be left to.
type Workers interface {
	// Go runs f on a goroutine. The server ends ctx when it stops, and waits for f.
	Go(f func(ctx context.Context))
	// Hold runs f under the engine lock, to read. Locked does so for an f that runs commands.
	Hold(f func())
	Locked(f func())
	// Lock and Unlock are the two halves of Locked, and may be called on different goroutines. With try, Lock fails
	// instead of waiting.
	Lock(try bool) bool
	Unlock()
	// NodeTLS secures a connection to another server's client port; it is nil for a plain one. The lock is held.
	NodeTLS() *tls.Config
}

// ShutdownOptions are SHUTDOWN's words.
type ShutdownOptions struct {
	NoSave, Save, Now, Force, Safe, Failover bool

	// Restart asks for the program to start again in the same process.
	Restart        bool
	RestartDelayMs int64
}

// Certificates are those of TLS.
type Certificates struct{ Server, Alt, Client, CA Certificate }

// Certificate is one of them; without a serial number there is none.
type Certificate struct {
	Serial string
	// ExpiresMs is the Unix time at which the certificate expires.
	ExpiresMs int64
}
