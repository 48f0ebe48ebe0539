package engine

import "time"

// Persistence is the status of loading, saving and the append-only file, for INFO persistence. Times are Unix seconds
// and durations are seconds; -1 means none.
type Persistence struct {
	// Loading is true while the data is being loaded, and so cannot be served.
	Loading bool
	// AsyncLoading is true while new data is being loaded and clients are served the old data.
	AsyncLoading bool
	LoadStarted  int64
	// LoadSeconds is how long the load has taken so far.
	LoadSeconds int64
	// LoadBytes is how much of the input has been loaded so far.
	LoadBytes int64
	// LoadTotal is the size of the input in bytes, or 0 if that is not known.
	LoadTotal int64
	// LoadUsedMem is how many bytes the data took on the server that saved it.
	LoadUsedMem int64
	// LoadKeys counts the keys of the latest load.
	LoadKeys int64
	// LoadExpired counts the keys that the latest load dropped as expired.
	LoadExpired int64

	// SaveKeys is the number of keys in the running snapshot (of any purpose), or in the newest if several are running. It
	// and the next three fields are 0 if none is running.
	SaveKeys int
	// SaveProcessed is how many of SaveKeys have been encoded.
	SaveProcessed int
	// SaveElapsed is the time since the running snapshot began.
	SaveElapsed time.Duration
	// OldBytes is the size of the old values that the running snapshot has had to save because writes changed them. It is
	// the counterpart of a fork's copy-on-write size.
	OldBytes int64
	// OldBytesPeak is the highest OldBytes of any snapshot.
	OldBytesPeak int64

	SetAside SetAsideState

	SaveRunning bool
	// Saves counts the saves that have begun, including those of SAVE.
	Saves int64
	// LastSave is when the data was last saved, or else when the server started.
	LastSave   int64
	LastSaveOK bool
	// LastSaveTime is how long the last background save took.
	LastSaveTime int64
	// SaveTime is how long the running background save has taken so far.
	SaveTime     int64
	LastOldBytes int64

	// Snapshots counts the snapshots that have begun, whatever they were for.
	Snapshots int64
	// LatestStall is the longest time for which the latest snapshot kept all clients waiting, in microseconds.
	LatestStall int64
	AOF         AOFState
}

// AOFState is the status of the append-only file.
type AOFState struct {
	// OldestTime is the Unix time from which on the files can recover every second, or 0.
	OldestTime int64
	// ReplacedBytes is the size of the replaced AOFs that are kept.
	ReplacedBytes int64
	// HistoryShort is true while a part of the configured history is missing for lack of room.
	HistoryShort bool

	Enabled          bool
	RewriteRunning   bool
	RewriteScheduled bool
	LastRewriteTime  int64
	RewriteTime      int64
	LastRewriteOK    bool
	Rewrites         int64
	// RewriteFailures counts the rewrites that have failed in a row.
	RewriteFailures int64
	LastWriteOK     bool
	LastOldBytes    int64
	Size, BaseSize  int64
	BufferBytes     int64
	// BufferMemory is the allocated size of the buffers in bytes, including unused capacity.
	BufferMemory  int64
	PendingFsyncs int64
	DelayedFsyncs int64
	// WriteNs is the time spent in writes to the file, and in the fsyncs that replies have waited for.
	WriteNs int64
}

// SaveRequest selects the variant of BGSAVE.
type SaveRequest int

// The requests.
const (
	SaveNow      SaveRequest = iota
	SaveSchedule             // The save begins now, or once the running job has ended.
	SaveCancel
)

// Reload holds the options of DEBUG RELOAD.
type Reload struct {
	Save, Flush bool
	// Merge lets the keys of the file replace existing keys of the same name.
	Merge bool
}

// SetAsideState describes the data that was set aside: saved to disk because it would otherwise have been destroyed, as
// by a full sync.
type SetAsideState struct {
	Items, Bytes int64
	// Latest is the name of the newest item, or empty if there is none.
	Latest string
	// LatestWhy is a sentence that says why the newest item was set aside.
	LatestWhy string
	// Failures counts the times that data was discarded because it could not be set aside.
	Failures int64
	// Obstacle is why the latest full sync was refused in order to protect the existing data. It is empty if none was.
	Obstacle string
}
