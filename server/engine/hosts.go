package engine

import (
	"context"
	"crypto/tls"
	"time"

	"valkey/frontend/session"
	"valkey/protocol/syncset"
)

// The interfaces in this file, together with session.Host, are the services that commands need from the process around
// the engine. Package server implements them.

// Process controls and describes the server's process.
type Process interface {
	// Shutdown asks the server to stop; by names the requester in the log. It returns an error for the client, or nil once
	// the shutdown is under way; waiting says that the client has to block until it ends.
	Shutdown(o ShutdownOptions, by string) (waiting bool, err error)
	// CancelShutdown aborts a pending shutdown, and reports whether there was one.
	CancelShutdown() bool
	// RewriteConfig writes the current configuration to the file that the server was started with. With all, it includes
	// the directives that have their default values.
	RewriteConfig(all bool) error
	// Certificates describes the certificates that TLS is configured with.
	Certificates() Certificates
	// SystemMemory asks the system how many bytes of the process are resident, and how many the machine has.
	SystemMemory() (resident, machine uint64)
}

// Storage is the server's persistence: snapshots and the append-only file.
type Storage interface {
	// Persistence returns the status of loading and saving, for INFO.
	Persistence() Persistence
	// ResetStats resets the persistence counters, for CONFIG RESETSTAT.
	ResetStats()
	// Save saves the data set in the foreground, blocking all clients.
	Save() error
	// BackgroundSave implements BGSAVE and returns the reply. inExec says that the command is in a transaction, so a save
	// would begin only when that ends.
	BackgroundSave(r SaveRequest, inExec bool) (string, error)
	// RewriteLog does what BGREWRITEAOF asks for and returns the reply; inExec is as for BackgroundSave.
	RewriteLog(inExec bool) (string, error)
	// HurryLog requests an fsync of the append-only file now, instead of within a second as under appendfsync everysec.
	HurryLog()
	// Flushed is called when a command has emptied all databases.
	Flushed()
}

// Topology is the server's role: its primary, and the failover under way.
type Topology interface {
	// Replication returns the current replication status.
	Replication() Replication
	// Primary returns the host:port of this server's primary, or "" if the server is not a replica.
	Primary() string
	// Replicate makes the server a replica of host:port, and Promote makes it a primary. They implement REPLICAOF.
	Replicate(host string, port int64)
	Promote()
	// SendAck makes this replica acknowledge its offset to the primary, once the stream so far has been executed.
	SendAck()
	// Failover begins to hand the primary role to a replica, and AbortFailover cancels the hand-over.
	Failover(o FailoverOptions) error
	AbortFailover() error
}

// Replicas is the primary's side of replication, which serves this server's replicas.
type Replicas interface {
	// Synchronize implements PSYNC and SYNC: it begins to replicate to c. An error becomes the client's reply.
	Synchronize(c *session.Client, s Sync) error
	// Acknowledged is called when the replica c has acknowledged an offset.
	Acknowledged(c *session.Client)
	// Dropped is called when the replica c has disconnected.
	Dropped(c *session.Client)
	// AwaitsStream reports whether the client with this id is the snapshot connection of a dual-channel sync whose replica
	// has yet to request the stream on its other connection.
	AwaitsStream(id uint64) bool
	// Obey carries out a sentinel's order about the in-sync set, in strict mode.
	Obey(o syncset.Order) syncset.Report
}

// Migrator transfers keys to other servers, for MIGRATE.
type Migrator interface {
	// Migrate transfers the keys of m. The Migrator takes ownership of m, and must call its End.
	Migrate(m *Migration)
	// MigrationLinks returns the number of connections that the Migrator keeps open to other servers.
	MigrationLinks() int
}

// Debug is what DEBUG asks of the process, for tests.
type Debug interface {
	// Reload saves and loads the data set.
	Reload(r Reload) error
	// LoadLog replaces the data with the contents of the append-only file.
	LoadLog() error
	// SlowLog delays every write to the append-only file by d.
	SlowLog(d time.Duration)
	// StopAtCopies is DEBUG PAUSE-AFTER-FORK. It makes the process stop itself after it has sent a full sync, and before
	// it requests the stream in a dual-channel sync.
	StopAtCopies(on bool)
	// KeepStreams sets how long the stream is reserved for a dual-channel replica that has yet to request it.
	KeepStreams(d time.Duration)
	// PauseSweep pauses or resumes the reclaiming of buffers from idle connections.
	PauseSweep(on bool)
}

// Workers runs a command's work on background goroutines, and gives those access to the engine lock.
type Workers interface {
	// Go runs f on a goroutine. When the server stops, it cancels ctx and waits for f.
	Go(f func(ctx context.Context))
	// Hold runs a read-only f under the engine lock. Locked runs an f that may execute commands, as a batch of its own.
	Hold(f func())
	Locked(f func())
	// Lock and Unlock are the two halves of Locked, and may be called on different goroutines. With try, Lock fails
	// instead of waiting.
	Lock(try bool) bool
	Unlock()
	// NodeTLS returns the TLS configuration for connecting to another server's client port, or nil for a plain connection.
	// The caller holds the engine lock.
	NodeTLS() *tls.Config
}

// ShutdownOptions are the options of SHUTDOWN.
type ShutdownOptions struct {
	NoSave, Save, Now, Force, Safe, Failover bool

	// Restart asks for the program to start again in the same process.
	Restart        bool
	RestartDelayMs int64
}

// Certificates describes the configured TLS certificates.
type Certificates struct{ Server, Alt, Client, CA Certificate }

// Certificate summarizes a loaded certificate for INFO. An empty Serial means that there is no certificate.
type Certificate struct {
	Serial string
	// ExpiresMs is the Unix time at which the certificate expires.
	ExpiresMs int64
}
