package main

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"time"

	"github.com/RoaringBitmap/roaring/v2"
	"golang.org/x/sys/unix"

	"valkey/server/search/plan"
	"valkey/server/search/vector"
)

const (
	graphM              = 16
	graphEFConstruction = 200
	recallMin           = 0.95
	efMax               = 2000
)

// vectorIndex is one of the two indexes being compared: ours or hnswlib. Times are the CPU seconds of one thread.
type vectorIndex interface {
	build(d *vectorData) (seconds float64, err error)
	search(d *vectorData, ef, every, queries int) (seconds float64, docs []uint32, err error)
}

// benchVectors prints a table that compares our vector index with hnswlib, on the same data and parameters.
func benchVectors(o options) error {
	dir, err := os.MkdirTemp("", "valkey-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // what stays in a temporary folder does not matter to a measurement
	harness, err := compileHnswlib(dir)
	if err != nil {
		return err
	}
	sides := []*side{newSide("ours", o.ours, "valkey-server")}
	if harness != "" {
		sides = append(sides, newSide("hnswlib", dir, "hnswlib"))
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	for _, size := range []struct {
		count, dim int
		inServer   bool
	}{{50_000, 768, true}, {200_000, 128, false}} {
		if o.shortVectors {
			size.count /= 5
		}
		d := newVectorData(size.count, size.dim)
		if err = measureVectors(o, sides, d); err == nil && size.inServer {
			err = measureVectorMemory(o, sides[0], d)
		}
		if err != nil {
			return err
		}
	}
	fmt.Printf("\nHNSW, L2, M %d, EF_CONSTRUCTION %d, the least EF with recall@%d ≥ %.2f, CPU time of one thread\n%s",
		graphM, graphEFConstruction, neighbours, recallMin, report(sides))
	return nil
}

func measureVectors(o options, sides []*side, d *vectorData) error {
	ours := &ourIndex{}
	indexes := []vectorIndex{ours}
	if len(sides) > 1 {
		theirs, err := startHnswlib(sides[1].path, d)
		if err != nil {
			return err
		}
		defer theirs.close()
		indexes = append(indexes, theirs)
	}
	defer ours.close()
	name := d.name()
	for i, ix := range indexes {
		seconds, err := ix.build(d)
		if err != nil {
			return err
		}
		sides[i].add(name+"inserts/s", float64(d.count)/seconds)
	}
	var unfiltered setting
	for _, every := range vectorFilters {
		row, radii := fmt.Sprintf("%s%d %% match: ", name, 100/every), d.radii(every)
		settings := make([]setting, len(indexes))
		for i, ix := range indexes {
			settings[i] = setting{every: every, radii: radii}
			if err := settings[i].tune(ix, d); err != nil {
				return err
			}
			sides[i].add(row+"EF", float64(settings[i].ef))
			sides[i].add(row+"recall, %", 100*settings[i].recall)
		}
		for rep := range o.reps * len(indexes) {
			i := rep % len(indexes)
			seconds, _, err := indexes[i].search(d, settings[i].ef, every, timedQueries)
			if err != nil {
				return err
			}
			sides[i].add(row+"queries/s", timedQueries/seconds)
		}
		if every == 1 {
			unfiltered = settings[0]
		}
	}
	sides[0].add(name+"index bytes / raw", float64(ours.index.Bytes())/float64(4*d.count*d.dim))
	recall, err := ours.recallAfterChurn(d, unfiltered)
	sides[0].add(name+"recall, half replaced / fresh", recall/unfiltered.recall)
	return err
}

// setting is a filter (see vectorFilters), with the smallest search breadth ef at which an index reaches recallMin
// under it.
type setting struct {
	every  int
	radii  []float32
	ef     int
	recall float64
}

func (s *setting) tune(ix vectorIndex, d *vectorData) error {
	for s.ef = neighbours; s.ef <= efMax; s.ef += 1 + s.ef/20 {
		_, docs, err := ix.search(d, s.ef, s.every, checkedQueries)
		if err != nil {
			return err
		}
		if s.recall = d.recall(docs, s.every, s.radii); s.recall >= recallMin {
			return nil
		}
	}
	return fmt.Errorf("recall is only %.3f at EF %d", s.recall, efMax)
}

type ourIndex struct {
	index   *vector.Index
	scratch vector.Scratch
}

// isPacked reports whether a server would round vectors of this dimension to half their size in its index.
func isPacked(d *vectorData) bool { return d.dim >= plan.PackedDimMin }

func threadSeconds() float64 {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t) // This cannot fail on Linux.
	return time.Duration(t.Nano()).Seconds()
}

func (x *ourIndex) build(d *vectorData) (seconds float64, err error) {
	x.index, err = vector.New(vector.Options{
		Algorithm: vector.HNSW, Metric: vector.L2, Dim: d.dim, M: graphM, EFConstruction: graphEFConstruction,
		Packed: isPacked(d),
	})
	start := threadSeconds()
	for doc := 0; doc < d.count && err == nil; doc++ {
		err = x.insert(doc, d.vector(doc))
	}
	return threadSeconds() - start, err
}

func (x *ourIndex) insert(doc int, v []float32) error {
	err := x.index.Set(uint32(doc), v)
	x.index.Link()
	if x.index.Unlinked() > 0 {
		return errors.New("a vector was left out of the graph")
	}
	return err
}

func (x *ourIndex) search(d *vectorData, ef, every, queries int) (seconds float64, docs []uint32, err error) {
	q := vector.Query{K: neighbours, EF: ef}
	if every > 1 {
		q.Filter = roaring.New()
		for doc := 0; doc < d.count; doc += every {
			q.Filter.AddInt(doc)
		}
	}
	docs = make([]uint32, queries*neighbours)
	start := threadSeconds()
	for i := range queries {
		q.Vector = d.query(i)
		hits, err := x.index.Search(&x.scratch, q)
		if err != nil {
			return 0, nil, err
		}
		for j, hit := range hits {
			docs[i*neighbours+j] = hit.Doc
			if isPacked(d) {
				_, _ = x.scratch.Distance(d.blob(int(hit.Doc))) // A server computes this for its reply. The vector is valid.
			}
		}
	}
	return threadSeconds() - start, docs, nil
}

// recallAfterChurn gives each odd document the vector of the previous odd one, and returns the recall. The index ends
// up with the same set of vectors, so the result is comparable with the fresh index's.
func (x *ourIndex) recallAfterChurn(d *vectorData, s setting) (float64, error) {
	source := func(doc int) int { return (doc + d.count - doc%2*2) % d.count }
	for doc := d.count - 1; doc > 0; doc -= 2 {
		if err := x.insert(doc, d.vector(source(doc))); err != nil {
			return 0, err
		}
	}
	_, docs, err := x.search(d, s.ef, 1, checkedQueries)
	if err != nil {
		return 0, err
	}
	for i, doc := range docs {
		docs[i] = uint32(source(int(doc)))
	}
	return d.recall(docs, 1, s.radii), nil
}

func (x *ourIndex) close() {
	if x.index != nil {
		x.index.Close()
	}
}
