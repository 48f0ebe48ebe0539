package aof

import (
	"strconv"
	"sync"
	"time"

	"valkey/frontend/resp"
	"valkey/internal/vfs"
)

// Policy says when appended writes are fsynced.
type Policy uint8

// The policies, as appendfsync names them.
const (
	Everysec Policy = iota
	Always
	Never
)

// Options are what a log needs to know.
type Options struct {
	FS vfs.FS
	// Folder is the directory of the AOF's files, until Move changes it.
	Folder string
	// Name is the prefix of the AOF's file names. It is also the name of an old single-file AOF beside Folder.
	Name string

	// Log writes a line to the server's log, as a warning if warn is set. Fatal ends the process when the promise of
	// Always cannot be kept. Synced is called when more has been fsynced. All three may be called from any goroutine, with
	// no lock of this package held.
	Log    func(warn bool, line string)
	Fatal  func(err error)
	Synced func()
	// Now is the clock; nil means time.Now.
	Now func() time.Time
}

// Log is the append-only file. Append, Mark and the other methods that say so need the engine lock. Any goroutine may
// call the remaining methods.
type Log struct {
	o   Options
	due deadline

	// The engine lock guards db, stampAt, stamps and notes.

	// db is the database that the log has selected, or -1 if the next command needs a SELECT.
	db int
	// stampAt is the Unix time in the last timestamp annotation.
	stampAt int64
	stamps  bool
	notes   notes

	// done is broadcast when a write, an fsync or a switch of increments ends.
	done *sync.Cond
	// kick wakes the background goroutine. Its capacity is 1.
	kick chan struct{}
	// ended is closed when the background goroutine has ended.
	ended chan struct{}
	// landFunc is the method land, bound once so that starting it allocates nothing.
	landFunc func()

	mu struct {
		sync.Mutex
		// file is the incremental file being written, or nil while the log is closed.
		file     vfs.File
		manifest Manifest
		// change is a switch to a new incremental file that is not on disk yet, or nil.
		change *change
		policy Policy
		// waiting is true until the AOF has its first base file. Before that, nothing that was appended counts as durable.
		waiting bool
		// quiet suspends fsyncs; see SetQuiet.
		quiet  bool
		closed bool

		queue
		// agedAt is when Trim last dropped unused spare blocks.
		agedAt time.Time
		sums   sums
		// meaningNote is a "#MEANING:" annotation to write before the next append, or "". It records how the last load
		// interpreted commands of unknown origin; see NoteMeaning.
		meaningNote string
		// appended, written and synced count all bytes ever appended, written and fsynced, across all incremental files.
		appended, written, synced int64
		// effects is the value that the counter appended had after the last bytes that a reply depends on. Later bytes are
		// only annotations, which need no fsync.
		effects int64
		// origin is the value of the counter appended that corresponds to byte 0 of the current incremental file.
		origin int64
		// size is the size of file.
		size int64
		// older is the total size of the AOF's files before the one being written.
		older int64
		// baseSize is the size of the whole log just after the last rewrite.
		baseSize int64
		// unnotedBase is the base file's size until that has been written to the AOF, along with the next annotation of the
		// replication position. Otherwise it is 0.
		unnotedBase int64

		// markAppended, markWritten and markSynced are the replication offsets that correspond to the byte counts appended,
		// written and synced; see Mark.
		markAppended, markWritten, markSynced int64
		// rewound is the total by which the replication offset has gone back. Every mark includes it; see markOf.
		rewound int64

		// busy is true while a goroutine writes to file, which excludes all other writers.
		busy    bool
		overlap overlap
		// syncing is true while the background goroutine fsyncs file.
		syncing bool
		// wantSync asks the background goroutine for an fsync.
		wantSync bool
		// hurryTo is the byte count (see appended) up to which a client waits for an fsync; see Hurry.
		hurryTo int64
		// insistTo is the byte count (see appended) up to which the log must be fsynced whatever the policy; see Insist.
		insistTo int64
		lastSync time.Time
		// postponed is since when a write has been put off for a running fsync, or zero.
		postponed time.Time
		// delayed counts the writes that gave up waiting for an fsync, for INFO's aof_delayed_fsync.
		delayed uint64

		// writeTime is the total time spent in writes, and in the fsyncs that replies waited for.
		writeTime time.Duration
		delays    delays

		writeErr, syncErr error
		toldErr           time.Time
		// doubted is the latest incremental file whose fsync has failed, or nil. Its content may not be on disk; see doubt.
		doubted vfs.File
		// markTrusted is the replication offset that was on disk (markSynced) before an fsync failed. Synced returns it while
		// doubted is set.
		markTrusted int64
		slow        Slowness
		// pause is an artificial delay before each write, for tests.
		pause time.Duration
	}
}

// New returns a closed log. It does not touch the disk.
func New(o Options) *Log {
	if o.Now == nil {
		o.Now = time.Now
	}
	l := &Log{o: o, db: -1, kick: make(chan struct{}, 1), ended: make(chan struct{})}
	l.done, l.landFunc = sync.NewCond(&l.mu), l.land
	go l.background() // The log owns this goroutine. Close ends it and waits.
	return l
}

// Append buffers one RESP-encoded command for database db, or for none if db is -1. It does no I/O. The engine lock is
// held.
func (l *Log) Append(db int, command []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.continueSums()
	before := len(l.mu.buf)
	if l.stamps {
		l.stamp()
	}
	if db >= 0 && db != l.db {
		l.db = db
		l.mu.buf = resp.AppendCommand(l.mu.buf, "SELECT", strconv.Itoa(db))
	}
	l.add(command, before)
}

// Continue adds to the command that Append has begun; engine lock held.
func (l *Log) Continue(piece []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.add(piece, len(l.mu.buf))
}

// add buffers bytes of a command. It counts them as appended, together with the bytes buf[before:] that the caller has
// buffered already.
func (l *Log) add(command []byte, before int) {
	m := &l.mu
	start := m.appended
	m.appended += int64(len(m.buf) - before)
	for {
		n := min(len(command), m.room())
		m.buf = append(m.buf, command[:n]...)
		m.appended += int64(n)
		if n == len(command) {
			break
		}
		command = command[n:]
		l.sumBuffer()
		m.closeBlock()
	}
	m.effects = m.appended
	l.notes.bytes += m.appended - start
	l.notes.behind = true
}

// Trim frees buffers that have not been needed for a while. The caller calls it periodically.
func (l *Log) Trim() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if now := l.o.Now(); now.Sub(l.mu.agedAt) >= spareAge {
		l.mu.agedAt = now
		l.mu.age()
	}
}

func (l *Log) stamp() {
	if now := l.o.Now().Unix(); now > l.stampAt {
		l.stampAt = now
		l.mu.buf = append(l.mu.buf, stampPrefix...)
		l.mu.buf = strconv.AppendInt(l.mu.buf, now, 10)
		l.mu.buf = append(l.mu.buf, '\r', '\n')
	}
}

// SetTimestamps turns timestamp annotations on or off; engine lock held.
func (l *Log) SetTimestamps(on bool) { l.stamps = on }

// SetPolicy changes when to fsync. Never also clears an fsync error, since no later fsync would come to clear it and
// writes would be refused for ever.
func (l *Log) SetPolicy(p Policy) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.mu.policy = p
	if p == Never {
		l.mu.syncErr = nil
	}
}

// SetQuiet suspends or resumes fsyncs, whatever the policy says, for no-appendfsync-on-rewrite.
func (l *Log) SetQuiet(on bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.mu.quiet = on
}

// SetPause makes every write take longer, for tests.
func (l *Log) SetPause(d time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.mu.pause = d
}

// Synced returns the replication offset, as given to Mark, up to which everything is on disk. It returns -1 if the log
// is closed, and 0 while it waits for its first base.
func (l *Log) Synced() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.syncedOffset()
}

func (l *Log) syncedOffset() int64 {
	m := &l.mu
	switch {
	case m.file == nil:
		return -1
	case m.waiting:
		return 0
	case m.doubted != nil:
		return l.offsetOf(m.markTrusted)
	case m.synced >= m.effects && m.policy != Never:
		m.markSynced = m.markAppended // The offset must not fall back at the next append.
	}
	return l.offsetOf(m.markSynced)
}

// Status is the log's state, for INFO.
type Status struct {
	// Size is the total size of all the AOF's files.
	Size int64
	// BaseSize is what Size was just after the last rewrite.
	BaseSize int64
	// Buffered is how many bytes wait to be written.
	Buffered int
	// Memory is the capacity of the buffers, in bytes.
	Memory int
	// Syncing is 1 if a background fsync is running or requested, and otherwise 0.
	Syncing int
	Delayed uint64
	// WriteTime is the total time spent in writes, and in the fsyncs that replies waited for.
	WriteTime time.Duration
	// Err is the current write or fsync error, or nil.
	Err error
	// Syncs is true if Err comes from an fsync.
	Syncs bool
	// Doubtful is true if an fsync has failed, and no rewrite has replaced the affected file yet.
	Doubtful   bool
	Increments int
}

// Status returns the current state.
func (l *Log) Status() Status {
	l.mu.Lock()
	defer l.mu.Unlock()
	m := &l.mu
	s := Status{
		Size: m.older + m.size, BaseSize: m.baseSize, Delayed: m.delayed, Err: m.writeErr,
		Doubtful: m.doubted != nil, Increments: len(m.manifest.Increments), WriteTime: m.writeTime,
		Buffered: blocks(m.full).bytes() + len(m.buf), Memory: m.memory(),
	}
	if m.change != nil {
		s.Buffered += m.change.tail.bytes()
		s.Memory += m.change.tail.memory()
	}
	if m.syncing || m.wantSync {
		s.Syncing = 1
	}
	if s.Err == nil && m.syncErr != nil {
		s.Err, s.Syncs = m.syncErr, true
	}
	return s
}

// ResetStats clears the counters that CONFIG RESETSTAT resets.
func (l *Log) ResetStats() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.mu.delayed = 0
	l.mu.writeTime = 0
}

// Slowness holds the duration of the slowest I/O call of each kind since the last TakeSlowness.
type Slowness struct{ Write, WriteDuringSync, SyncAlways time.Duration }

// TakeSlowness returns the Slowness so far, and resets it.
func (l *Log) TakeSlowness() Slowness {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := l.mu.slow
	l.mu.slow = Slowness{}
	return s
}
