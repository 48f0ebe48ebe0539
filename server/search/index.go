package search

import (
	"valkey/configs"
	"valkey/internal/clock"
	"valkey/server/search/plan"
	"valkey/server/search/schema"
	"valkey/server/search/text"
	"valkey/store"
	"valkey/store/json/path"
)

// Index is one search index. The engine lock guards everything in it except the worker's state.
type Index struct {
	Schema *schema.Schema
	Lexer  *text.Lexer

	registry *Registry
	subject  Subject
	db       *store.DB
	// selectors has one entry for each field of the schema, followed by one for its ScoreField if it has one.
	selectors []selector
	// paths is the dialect of JSON paths. It depends on the name under which the JSON module was loaded when the index was
	// created.
	paths  path.Reading
	worker *worker
	// readers bounds how many queries run at once. Each index has its own, so that slow queries hold up no other index.
	readers pool

	docs *documents
	// held is the number of documents that the indexing worker will have once it has applied every key change collected so
	// far.
	held     int
	dirty    queue
	backfill backfill
	// skips is true if the index leaves out keys that existed before it, because of SKIPINITIALSCAN.
	skips bool
	// filling collects the key changes read since the last batch was submitted to the indexing worker. It is never nil.
	filling *plan.Batch
	// sinceMs is when the first key change was added to the batch in ix.filling.
	sinceMs clock.Instant
	// submitted is the number of batches given to the indexing worker. Batches are numbered from 1, so the one being
	// filled has the number submitted+1.
	submitted uint64
	// turns has a [Turn] for each query that is still waiting for earlier writes to be handed to the indexing worker.
	turns []*Turn

	// busy is true while the index is in Registry.busy.
	busy    bool
	dropped bool
	// counted is the memory in bytes that the index took when it was last counted, which is its share of Registry.bytes.
	counted int
	// warned holds the warnings (see caveats.go) already logged for this index or for the indexes that it replaced.
	warned []string
}

func newIndex(r *Registry, db int, s *schema.Schema) (*Index, error) {
	asRedis, newLexer := r.server.Config.AsRedis(&configs.SearchModule), text.NewLexer
	if asRedis {
		newLexer = text.NewLowercaseLexer
	}
	ix := &Index{
		Schema: s, Lexer: newLexer(s.Punctuation, s.StopWords),
		registry: r, subject: IndexSubject(s), db: r.server.Store.DB(db), filling: new(plan.Batch),
	}
	if r.server.Config.AsRedis(&configs.JSONModule) {
		ix.paths = path.AsRedis
	}
	var err error
	if ix.selectors, err = newSelectors(s, ix.paths); err != nil {
		return nil, err
	}
	fields, err := plan.New(s, ix.Lexer, r.server.Memory.Headroom().Mappable)
	if err != nil {
		return nil, errNoMemory(err)
	}
	if asRedis {
		fields.DropsMalformed = true
		fields.NotesSplits = true
		fields.LowercaseTags()
	}
	partitions := 1
	if r.server.Store.KeepsSlots() {
		partitions = slotGroups
	}
	if ix.docs, err = newDocuments(partitions); err != nil {
		fields.Close()
		return nil, errNoMemory(err)
	}
	ix.worker = newWorker(fields, r.server.Workers == nil)
	return ix, nil
}

// DB returns the number of the index's database.
func (ix *Index) DB() int { return ix.db.ID() }

// Len returns how many keys the index has, including those that are still queued for indexing.
func (ix *Index) Len() int { return ix.docs.byKey.Len() }

// bytes returns the memory that the index takes. Deleted documents stop counting at once, at the average document size;
// otherwise eviction would continue until the indexing worker had caught up. The batches queued for that worker are few
// and short-lived, so they are not counted and cause no eviction.
func (ix *Index) bytes() int {
	u := ix.worker.usage.Load()
	fields := u.bytes
	if ix.held < u.documents {
		fields = int(float64(fields) * float64(ix.held) / float64(u.documents))
	}
	return ix.docs.bytes() + ix.dirty.bytes() + fields
}

// Progress describes how far an index has caught up with the keyspace.
type Progress struct {
	Backfilling bool
	// Paused is true while the backfill waits for memory. It implies Backfilling.
	Paused bool
	// Done is the estimated share of the backfill that is complete, from 0 to 1. It is 1 only if no backfill is running.
	Done float64
	// Backlog is the number of changed keys that have yet to be read for indexing.
	Backlog int
}

// Progress returns the current state of the index's backfill and backlog.
func (ix *Index) Progress() Progress {
	b := &ix.backfill
	p := Progress{Backfilling: b.active(), Paused: b.active() && ix.registry.paused, Done: 1, Backlog: ix.dirty.len()}
	if p.Backfilling {
		p.Done = min(max(1-float64(ix.unscanned())/float64(max(b.keys, 1)), 0), almostDone)
	}
	return p
}

// almostDone caps Progress.Done while a backfill runs. The estimate could reach 1 early, since keys added during the
// backfill are scanned too.
const almostDone = 0.999

// queue is a FIFO of the ids of documents whose keys are waiting to be read for indexing.
type queue struct {
	numbers        []uint32
	head           int
	pushed, popped uint64
}

func (q *queue) len() int   { return len(q.numbers) - q.head }
func (q *queue) bytes() int { return 4 * cap(q.numbers) }

func (q *queue) push(number uint32) {
	q.numbers = append(q.numbers, number)
	q.pushed++
}

func (q *queue) pop() uint32 {
	number := q.numbers[q.head]
	q.popped++
	q.head++
	if q.head*2 >= len(q.numbers) {
		q.numbers, q.head = q.numbers[:copy(q.numbers, q.numbers[q.head:])], 0
	}
	if len(q.numbers) == 0 && cap(q.numbers) > 2*backlogMax {
		q.numbers = nil
	}
	return number
}
