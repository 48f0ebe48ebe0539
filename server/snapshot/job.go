package snapshot

import (
	"errors"
	"io"
	"sync/atomic"
	"time"

	"valkey/internal/slot"
	"valkey/internal/vfs"
	"valkey/internal/wake"
	"valkey/store"
	"valkey/store/envelope"
	"valkey/store/rdb"
)

// Errors that end a job.
var (
	// ErrAborted is the end of a job that nobody wants any more.
	ErrAborted = errors.New("the snapshot was aborted")
	// ErrBehind is the end of a job whose old values wait in memory beyond the limit.
	ErrBehind = errors.New("old values come faster than they can be written")
	// ErrNoRoom is the end of a job whose old values would take the last of the process's memory.
	ErrNoRoom = errors.New("the process has no memory left for the old values of the snapshot")
	// ErrSpillFull is the end of a job whose old values wait in a file beyond the limit.
	ErrSpillFull = errors.New("the file of old values that wait is at its limit")
	// ErrFieldDeadlines refuses a job in a version of the format that has no deadlines of fields. A replica would drop
	// its data for a copy that it then cannot load.
	ErrFieldDeadlines = errors.New("hash fields with a TTL need RDB version 80: " +
		"upgrade the replica to Valkey 9, or remove the TTLs with HPERSIST")
	// ErrImports does the same for a version that cannot say which keys are being imported.
	ErrImports = errors.New("slots that are being imported need RDB version 80: wait for the end of the migration")
)

// Aux is a field of the snapshot's head.
type Aux struct{ Name, Value string }

// Target is where a snapshot goes. Its errors are the job's.
type Target interface {
	// Open is the first thing that the job's goroutine does.
	Open() error
	io.Writer
	// Finish is the last: it commits what was written or, given an error, discards it.
	Finish(err error) error
	// Cancel says that the job has failed or is aborted: a Write that waits has to let go. From any goroutine, once.
	Cancel(why error)
}

// Plain is a Target that only writes.
type Plain struct{ io.Writer }

// Open does nothing.
func (Plain) Open() error { return nil }

// Finish returns the error that it is given.
func (Plain) Finish(err error) error { return err }

// Cancel does nothing.
func (Plain) Cancel(error) {}

// Options say what a job makes.
type Options struct {
	Store              *store.Store
	Version            rdb.Version
	Compress, Checksum bool
	Codec              envelope.Codec // compresses the whole; see CompressWith
	Aging              rdb.Aging      // what is written of the keys' ages
	Aux                []Aux
	Functions          [][]byte
	Imports            []rdb.SlotImport
	Slots              *slot.Set // whose keys it has; nil for all
	// Rewrites says that the snapshot is turned into commands, which libraries then write themselves. It lacks their own
	// data, as one of some slots does.
	Rewrites bool

	// Out takes the bytes, from the job's goroutine; it may block. A Target is also opened and finished.
	Out io.Writer

	// KeyDelay slows the goroutine down for tests: microseconds a key, or a pause every that many keys if negative; nil
	// does not. It is asked again and again.
	KeyDelay func() int64

	// Spill is the file for old values that wait, in FS; it is gone from the folder as soon as it is open. Without one
	// they stay in memory.
	FS    vfs.FS
	Spill string
	// Room reports whether the process may take n more bytes; nil is always.
	Room func(n int) bool

	// Wake has Step called soon; from the job's goroutine.
	Wake func()

	limits limits // of tests; zero values are the package's
}

type limits struct {
	draft, queue, spillFrom, slowFrom, memory, spill int64
}

// fill derives the limits from the bytes of the data.
func (l *limits) fill(data int64) {
	set := func(v *int64, def int64) {
		if *v == 0 {
			*v = def
		}
	}
	set(&l.draft, DraftBytes)
	set(&l.queue, min(max(data/queueParts, queueBytesMin), queueBytesMax))
	set(&l.spillFrom, 2*l.queue)
	set(&l.slowFrom, 2*l.spillFrom)
	set(&l.memory, max(data/memoryParts, memoryBytesMin))
	set(&l.spill, max(data, spillBytesMin))
}

// CompressWith has a codec, if any, compress the snapshot as a whole. Strings that are compressed already would leave
// it little to find.
func (o *Options) CompressWith(c envelope.Codec) {
	o.Codec, o.Compress = c, o.Compress && c == envelope.None
}

// Result is how a job ended.
type Result struct {
	Err          error
	Keys         int           // in the snapshot
	Bytes        int64         // of the snapshot
	OldKeys      int           // keys that a write had saved before it changed them
	OldBytes     int64         // of those
	Spilled      int64         // bytes that went through the spill file
	LongestStall time.Duration // the longest time that a step kept everybody waiting
	Took         time.Duration
}

// Job is one snapshot being made. Its methods want the engine lock.
type Job struct {
	o     Options
	out   Target
	cut   *store.Cut
	total int

	pieces     pieces
	pressure   pressure
	draft      *rdb.Draft // being filled
	draftKeys  int
	entryBytes int       // the average of the last draft
	tail       rdb.Draft // follows all keys; the goroutine's from the start
	db         int       // that draft stands in; -1 before the first
	announced  []bool
	sizes      []store.CutDB
	paced      bool // The walk hands over key by key, to keep the pace of KeyDelay. Old values still share drafts.
	walking    bool // Step is, rather than a write
	walked     bool // the walk is over, or given up
	draining   bool // Everybody waits for the job, so nothing is saved aside.
	over       bool
	result     Result
	started    time.Time

	queue    queue
	enc      *rdb.Sealer
	wake     chan struct{} // capacity 1: there is something for the encoding goroutine
	spiller  spiller
	quit     chan struct{} // closed by fail
	failed   atomic.Pointer[error]
	encoded  atomic.Int64  // keys
	waiting  atomic.Bool   // the walk pauses until the queue has room
	progress chan struct{} // capacity 1: the same news as Wake's, for Drain
	ended    chan struct{} // closed by the goroutine at its end; its fields of result are set then
}

// Start cuts the store now. The caller steps the job until Done says that it is over.
func Start(o Options) (*Job, error) {
	for db := range o.Store.Each {
		if o.Version == rdb.V11 && db.Timed() > 0 {
			return nil, ErrFieldDeadlines
		}
	}
	if o.Version == rdb.V11 && len(o.Imports) > 0 {
		return nil, ErrImports
	}
	o.limits.fill(int64(o.Store.Used()))
	if o.KeyDelay == nil {
		o.KeyDelay = func() int64 { return 0 }
	}
	paced := o.KeyDelay() > 0
	if paced {
		o.limits.queue = 1
	}
	j := &Job{
		o: o, db: -1, started: time.Now(), paced: paced,
		wake: make(chan struct{}, 1), progress: make(chan struct{}, 1),
		quit: make(chan struct{}), ended: make(chan struct{}),
	}
	if j.out, _ = o.Out.(Target); j.out == nil {
		j.out = Plain{o.Out}
	}
	j.queue.version, j.queue.rewrites = o.Version, o.Rewrites
	j.queue.changing, j.queue.kept.readFile = j.changing, j.spiller.read
	if !paced {
		j.queue.room = int(o.limits.draft) * draftRoom / DraftBytes
	}
	j.queue.worker = o.Store.OpaqueWorker()
	j.draftEnds() // before the cut, as a library may use keys meanwhile
	var err error
	if j.cut, err = o.Store.CutSlots(o.Slots, j.save); err != nil {
		return nil, err
	}
	j.cut.Pieces = j.open
	j.total = j.cut.Keys()
	j.sizes = j.cut.Databases()
	j.announced = make([]bool, o.Store.Databases())
	sealing := j.sealOptions()
	sealing.Codec, sealing.Checksum = o.Codec, o.Checksum
	j.enc = rdb.NewSealer(o.Out, sealing)
	if j.draft.Len() > 0 {
		j.hand() // or a value that comes in pieces could be written before the head, where Look would miss it
	}
	j.spiller.start(j)
	o.Store.AddPacer(j)
	go j.encode() // the job's own; it ends when everything is written, or at a failure or an abort
	return j, nil
}

// draftEnds notes what stands before the keys and behind them.
func (j *Job) draftEnds() {
	o := &j.o
	j.draft = j.queue.empty()
	for _, a := range o.Aux {
		j.draft.Aux(a.Name, a.Value)
	}
	if o.Slots == nil && !o.Rewrites { // both now, as only this is the moment of the keys
		j.draft.OpaqueTypes(o.Store)
		j.draft.OpaqueAux(o.Store, store.BeforeKeys)
		j.tail.OpaqueAux(o.Store, store.AfterKeys)
	}
	for _, f := range o.Functions {
		j.draft.Function(f)
	}
	for _, i := range o.Imports {
		j.draft.SlotImport(i)
	}
}

// sealOptions are what the snapshot and the spill file have in common.
func (j *Job) sealOptions() rdb.SealOptions {
	return rdb.SealOptions{Version: j.o.Version, Compress: j.o.Compress, Frugal: true, Read: j.queue.kept.read}
}

// unpin lets go of the values that nobody reads any more.
func (j *Job) unpin() {
	for _, r := range j.queue.takeReleased() {
		if r.drop { // first, as the spiller may read a value in place until then
			j.queue.kept.drop(r.pin)
		}
		if r.unpin {
			j.o.Store.Unpin(r.pin)
		}
	}
}

// Keys is how many keys the snapshot has, Encoded how many of them are encoded.
func (j *Job) Keys() int { return j.total }

// Encoded is how many keys have been encoded.
func (j *Job) Encoded() int { return int(j.encoded.Load()) }

// OldBytes is how many bytes of old values writes have had saved until now.
func (j *Job) OldBytes() int64 { return j.result.OldBytes }

// save takes one key: from the walk, or from a write that is about to change it.
func (j *Job) save(db int, e store.Entry) {
	if j.failed.Load() != nil {
		return // the cut is given up at the next step
	}
	if !j.o.Rewrites && j.o.Store.SavesAside(db, e) {
		j.saveAside(db, e)
		return
	}
	before := j.draft.Len()
	if db != j.db {
		j.db = db
		j.selectDB(j.draft, db)
	}
	j.draft.Entry(e, j.o.Aging)
	j.draftKeys++
	after := j.draft.Len()
	if !j.walking {
		j.result.OldKeys++
		j.result.OldBytes += int64(after - before)
	}
	handsEachKey := j.paced && j.walking
	if int64(after) < j.o.limits.draft && !handsEachKey {
		return
	}
	added := j.draft.Copied() - j.draft.OpaqueLen()
	j.hand()
	j.press(added)
}

func (j *Job) selectDB(d *rdb.Draft, db int) {
	d.SelectDB(db)
	if j.announced[db] {
		return
	}
	j.announced[db] = true
	for _, s := range j.sizes {
		if s.DB == db {
			d.ResizeDB(s.Keys, s.Volatile)
		}
	}
}

// hand gives the draft to the goroutines and takes an empty one.
func (j *Job) hand() {
	if err := j.draft.Err(); err != nil {
		j.fail(err)
	}
	j.entryBytes = j.draft.Len() / max(j.draftKeys, 1)
	j.pushKeys()
	j.draft = j.queue.empty()
	j.draftKeys = 0
	j.db = -1
	wake.Up(j.wake)
}

// Step walks on for about as long as told and reports whether it could go on at once. When it is false, Wake is called
// as soon as there is more to do.
func (j *Job) Step(budget time.Duration) (more bool) {
	if j.over {
		return false
	}
	start := time.Now()
	j.unpin()
	if !j.walked && j.failed.Load() != nil {
		j.giveUp()
	}
	if !j.walked {
		more = j.walk(start, budget)
		j.result.LongestStall = max(j.result.LongestStall, time.Since(start))
	}
	if j.walked {
		select {
		case <-j.ended:
			j.end()
		default:
		}
	}
	return more
}

func (j *Job) walk(start time.Time, budget time.Duration) (more bool) {
	j.walking = true
	defer func() { j.walking = false }()
	for {
		if j.full() || j.awaitsWorker() {
			return false
		}
		if !j.stepCut(j.entries()) && !j.awaitsWorker() {
			j.hand()
			j.walked = true
			j.queue.close()
			wake.Up(j.wake)
			return false
		}
		if j.failed.Load() != nil || time.Since(start) >= budget {
			return true
		}
	}
}

// entries returns how many the walk takes in a step.
func (j *Job) entries() int {
	if j.o.Store.HasOpaque() || j.entryBytes > queueBytesMin/2/stepEntries {
		return bucketEntries
	}
	return stepEntries
}

// full reports whether the walk has to wait. If so, the goroutine wakes it when there is room.
func (j *Job) full() bool {
	if j.queue.ahead() < j.o.limits.queue {
		return false
	}
	j.waiting.Store(true)
	return j.queue.ahead() >= j.o.limits.queue // the goroutine may have made room before it could see that anyone waits
}

// roomy reports whether there is room enough to wake the walk.
func (j *Job) roomy() bool { return j.queue.ahead() <= j.o.limits.queue/2 }

// Abort ends the job with an error. It is over once the goroutine has ended: Out must let go of it.
func (j *Job) Abort(err error) {
	if j.over {
		return
	}
	j.fail(err)
	if !j.walked {
		j.giveUp()
	}
}

// giveUp ends the walk of a job that has failed.
func (j *Job) giveUp() {
	j.cut.Abort()
	j.walked = true
	j.queue.push(j.draft, j.draftKeys, nil, false) // for its pins
	j.queue.close()
	wake.Up(j.wake)
}

// fail ends the job; the first reason counts. Any goroutine may call it.
func (j *Job) fail(err error) {
	if j.failed.CompareAndSwap(nil, &err) {
		close(j.quit)
		j.out.Cancel(err)
	}
}

// end takes the result once the goroutines have ended.
func (j *Job) end() {
	j.queue.clear()
	j.unpin()
	j.o.Store.RemovePacer(j)
	j.over = true
	j.result.Keys = j.Encoded()
	j.result.Took = time.Since(j.started)
}

// Done gives the result once the job is over.
func (j *Job) Done() (Result, bool) {
	if !j.over { // the goroutine may be writing the result
		return Result{}, false
	}
	return j.result, true
}

// Drain steps the job to its end, and keeps everybody waiting for it.
func (j *Job) Drain() Result {
	j.draining = true
	for {
		more := j.Step(time.Second)
		if j.over {
			return j.result
		}
		if more {
			continue
		}
		if j.walked {
			<-j.ended
		} else {
			select {
			case <-j.progress:
			case <-j.ended:
			}
		}
	}
}
