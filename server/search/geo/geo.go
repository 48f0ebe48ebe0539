// Package geo indexes the positions of documents, and finds the documents in a circle.
//
// The earth is cut into bands of latitude. All points are in one tree, sorted by band and then from west to east. A
// query reads one range of longitudes in each band that its circle touches, or two across the date line, and checks the
// distance of each point in those ranges.
package geo

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/RoaringBitmap/roaring/v2"

	"valkey/store/mem"
	"valkey/store/tree"
)

const (
	// bandsPerDegree makes a band of latitude 1.7 km high, so that the largest circle needs 11,000 tree seeks.
	bandsPerDegree = 64
	// bandScores is the difference between the tree scores of adjacent latitude bands. It exceeds the 360 degrees of
	// longitude, so bands do not overlap.
	bandScores = 512

	pointBytes = 16
)

// Index holds the points of one field. Queries may run concurrently with each other, but not with a change.
type Index struct {
	arena *mem.Arena
	// order is the tree of all points. Each member is a point followed by its document id.
	order mem.Ref
	// values maps a document id to an entry, in no tree, that holds the document's points.
	// It has 0 for a document without any.
	values []mem.Ref

	documents int
	// encoded is a buffer that Set reuses.
	encoded []byte
}

// New returns an empty index that allocates from a.
func New(a *mem.Arena) *Index { return &Index{arena: a, order: tree.New(a)} }

// Len returns how many documents have a point.
func (x *Index) Len() int { return x.documents }

// ValueBytes returns the size of the points of all documents.
func (x *Index) ValueBytes() int {
	t := tree.At(x.arena, x.order)
	return t.Len() * pointBytes
}

// HeapBytes returns the memory that the index takes outside the arena.
func (x *Index) HeapBytes() int { return 8 * cap(x.values) }

// Set replaces the points of a document. The points must be valid; an empty slice removes the document.
func (x *Index) Set(doc uint32, points []Point) {
	x.remove(doc)
	if len(points) == 0 {
		return
	}
	t := tree.At(x.arena, x.order)
	x.encoded = x.encoded[:0]
	for _, p := range points {
		if member := memberOf(p, doc); t.Find(p.score(), member[:]) == 0 {
			t.Insert(tree.NewEntry(x.arena, p.score(), member[:]))
			x.encoded = append(x.encoded, member[:pointBytes]...)
		}
	}
	for int(doc) >= len(x.values) {
		x.values = append(x.values, 0)
	}
	x.values[doc] = tree.NewEntry(x.arena, 0, x.encoded)
	x.documents++
}

func (x *Index) remove(doc uint32) {
	if int(doc) >= len(x.values) || x.values[doc] == 0 {
		return
	}
	t := tree.At(x.arena, x.order)
	for encoded := range slices.Chunk(tree.Member(x.arena, x.values[doc]), pointBytes) {
		p := pointOf(encoded)
		member := memberOf(p, doc)
		r := t.Find(p.score(), member[:])
		t.Remove(r)
		tree.FreeEntry(x.arena, r)
	}
	tree.FreeEntry(x.arena, x.values[doc])
	x.values[doc] = 0
	x.documents--
}

func memberOf(p Point, doc uint32) (member [pointBytes + 4]byte) {
	binary.BigEndian.PutUint64(member[:], math.Float64bits(p.Lon))
	binary.BigEndian.PutUint64(member[8:], math.Float64bits(p.Lat))
	binary.BigEndian.PutUint32(member[pointBytes:], doc)
	return member
}

func pointOf(b []byte) Point {
	return Point{math.Float64frombits(binary.BigEndian.Uint64(b)), math.Float64frombits(binary.BigEndian.Uint64(b[8:]))}
}

func bandOf(lat float64) int { return int((min(max(lat, -latMax), latMax) + 90) * bandsPerDegree) }

func scoreOf(band int, lon float64) float64 { return float64(band*bandScores+lonMax) + lon }

func (p Point) score() float64 { return scoreOf(bandOf(p.Lat), p.Lon) }

// Match returns the documents that have a point in a circle.
func (x *Index) Match(c Circle) *roaring.Bitmap {
	if !(c.Metres >= 0) {
		return roaring.New()
	}
	lonReach, latReach := c.reach()
	west, east := c.Center.Lon-lonReach, c.Center.Lon+lonReach
	var docs []uint32
	for band := bandOf(c.Center.Lat - latReach); band <= bandOf(c.Center.Lat+latReach); band++ {
		docs = x.appendRun(docs, c, band, max(west, -lonMax), min(east, lonMax))
		if west <= -lonMax {
			docs = x.appendRun(docs, c, band, west+2*lonMax, lonMax)
		}
		if east >= lonMax {
			docs = x.appendRun(docs, c, band, -lonMax, east-2*lonMax)
		}
	}
	slices.Sort(docs)
	return roaring.BitmapOf(docs...)
}

// appendRun appends to docs the document of each point that lies in the circle c, among the points of one latitude band
// between the longitudes west and east.
func (x *Index) appendRun(docs []uint32, c Circle, band int, west, east float64) []uint32 {
	t := tree.At(x.arena, x.order)
	from := tree.ScoreBound(scoreOf(band, west), false)
	to := scoreOf(band, east)
	cursor := t.SeekBound(&from)
	for r := cursor.Next(); r != 0 && tree.Score(x.arena, r) <= to; r = cursor.Next() {
		if member := tree.Member(x.arena, r); Distance(c.Center, pointOf(member)) <= c.Metres {
			docs = append(docs, binary.BigEndian.Uint32(member[pointBytes:]))
		}
	}
	return docs
}
