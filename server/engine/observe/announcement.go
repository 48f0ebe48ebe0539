package observe

import (
	"valkey/frontend/session"
	"valkey/internal/slot"
)

// Announcement is something that happens to the server as a whole. Its kind says which other fields are set.
type Announcement struct {
	Kind Kind

	DB, OtherDB int
	Lazy        bool
	Err         error
	Key         []byte
	Client      *session.Client
	Directives  []string
	Job         string
	Slots       []slot.Range
}

// Kind says what is announced.
type Kind uint8

// These kinds are announced between two changes of the data, so an observer may write and run commands.
const (
	// FlushBegins precedes a flush. It sets Lazy and DB, which may be AllDatabases.
	FlushBegins Kind = iota
	// FlushEnded follows a flush. It sets the same fields as FlushBegins.
	FlushEnded
	// SwapEnded follows the exchange of the databases DB and OtherDB.
	SwapEnded

	// SaveBegins precedes a foreground snapshot, which blocks all clients.
	SaveBegins
	// BaseBegins precedes the writing of the append-only file's first base file, which also blocks all clients.
	BaseBegins
	// SnapshotEnded follows SaveBegins or BaseBegins. It sets Err.
	SnapshotEnded
	// BackgroundSave follows the start (the cut) of a background snapshot for a file or for replicas.
	BackgroundSave
	// BackgroundBase follows the start (the cut) of a background snapshot for a rewrite of the append-only file.
	BackgroundBase
	// FileLoadBegins precedes the load of the RDB file.
	FileLoadBegins
	// LogLoadBegins precedes the load of the append-only file.
	LogLoadBegins
	// CopyLoadBegins precedes the load of a primary's snapshot.
	CopyLoadBegins
	// KeysProgress says that a part of a snapshot has been loaded.
	KeysProgress
	// CommandsProgress says that a part of the append-only file has been replayed.
	CommandsProgress
	// KeyLoaded says that a key has been loaded from a snapshot. It sets DB and Key.
	KeyLoaded
	// LoadEnded follows a load. It sets Err.
	LoadEnded
	// AsideBegins says that a primary's snapshot or an uploaded file is about to be loaded into a second set of databases.
	AsideBegins
	// AsideEnded says that the second set of databases is about to replace the data, or to be dropped because of Err.
	AsideEnded
	// RestoreBegins says that an uploaded file is about to replace the data.
	RestoreBegins
	RestoreEnded

	// LinkUp says that the link to the primary is up.
	LinkUp
	// Configured follows a CONFIG SET. It sets Directives.
	Configured
	// ShutsDown says that the data is safe, and that nothing can stop the shutdown any more.
	ShutsDown

	// The remaining kinds are also announced while a command has yielded.

	// BatchBegins precedes a batch of an event loop.
	BatchBegins
	// ClientOpened announces a new connection. It sets Client.
	ClientOpened
	// ClientClosed announces the end of a connection. It sets Client, which the engine may have forgotten already.
	ClientClosed
)

// These kinds may be announced in the middle of a change, either of the data or of the announcing component's state, so
// an observer must not write or run commands.
const (
	// BackgroundEnded follows BackgroundSave or BackgroundBase. It sets Err.
	BackgroundEnded Kind = iota + ClientClosed + 1
	RoleChanged
	LinkDown
	// ImportBegins announces an import of slots. It sets Job and Slots.
	ImportBegins
	// ImportEnded follows an import of slots. It sets Job, Slots and Err.
	ImportEnded
	ExportBegins
	ExportEnded
)

// Interrupts reports whether k may be announced in the middle of a change.
func (k Kind) Interrupts() bool { return k >= BackgroundEnded }

// AllDatabases is the database of a flush that is not limited to one.
const AllDatabases = -1
