package search

import (
	"valkey/server/search/plan"
	"valkey/server/search/schema"
	"valkey/server/search/text"
	"valkey/store"
)

// Index is one search index. The engine lock guards all of it but the worker's part.
type Index struct {
	Schema *schema.Schema
	Lexer  *text.Lexer

	registry  *Registry
	subject   Subject
	db        *store.DB
	selectors []selector // of the schema's fields
	worker    *worker
	readers   pool // each index has its own, so that slow queries hold up no other

	docs      *documents
	held      int // documents that the worker has once it has applied all that was read
	dirty     queue
	backfill  backfill
	filling   *plan.Batch // the changes that were read since the last batch was submitted
	sinceMs   int64       // when the first of them was
	submitted uint64      // batches that the worker has been given; they are numbered from 1
	turns     []*Turn     // of the queries that wait for changes to be read

	busy    bool // it is in the registry's list of those with work
	dropped bool
	counted int // its share of the registry's bytes
}

func newIndex(r *Registry, db int, s *schema.Schema) (*Index, error) {
	ix := &Index{
		Schema: s, Lexer: text.NewLexer(s.Punctuation, s.StopWords),
		registry: r, subject: IndexSubject(s), db: r.server.Store.DB(db), filling: new(plan.Batch),
	}
	var err error
	if ix.selectors, err = newSelectors(s); err != nil {
		return nil, err
	}
	fields, err := plan.New(s, ix.Lexer, r.server.Memory.Headroom().Mappable)
	if err != nil {
		return nil, errNoMemory(err)
	}
	partitions := 1
	if r.server.Config.ClusterEnabled {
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

// Len returns how many keys the index has, or is about to read.
func (ix *Index) Len() int { return ix.docs.byKey.Len() }

// bytes returns the memory that the index takes. Documents that are gone stop counting at once, at their average size,
// or eviction would go on until the worker had caught up. Batches are few and pass, so they cost no key either.
func (ix *Index) bytes() int {
	u := ix.worker.usage.Load()
	fields := u.bytes
	if ix.held < u.documents {
		fields = int(float64(fields) * float64(ix.held) / float64(u.documents))
	}
	return ix.docs.bytes() + ix.dirty.bytes() + fields
}

// Progress is how far an index has followed the keyspace.
type Progress struct {
	Backfilling bool
	Paused      bool    // the backfill waits for memory
	Done        float64 // of the backfill, from 0 to 1
	Backlog     int     // changed keys that have yet to be read
}

// Progress takes stock.
func (ix *Index) Progress() Progress {
	b := &ix.backfill
	p := Progress{Backfilling: b.active(), Paused: b.active() && ix.registry.paused, Done: 1, Backlog: ix.dirty.len()}
	if p.Backfilling {
		p.Done = min(max(1-float64(ix.unscanned())/float64(max(b.keys, 1)), 0), almostDone)
	}
	return p
}

// almostDone is the most that a backfill reports while it runs: keys that were added meanwhile are scanned too.
const almostDone = 0.999

// queue holds the numbers of documents in the order in which they became dirty.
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
