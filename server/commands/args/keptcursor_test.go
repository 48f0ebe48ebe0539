package args

import (
	"math"
	"math/bits"
	"strconv"
	"strings"
	"testing"

	"valkey/frontend/resp"
	"valkey/protocol/keep"
)

// table models a hash table with one element in each bucket. Its value is the depth: the table has 2^depth buckets.
type table int

// page runs one SCAN call. It returns the first and last bucket visited, numbered in scan order, and the next cursor.
func (depth table) page(t *testing.T, tag, cursor uint64, count int64) (first, last, next uint64) {
	t.Helper()
	o := Scan{tag: tag, Count: count}
	var w resp.Writer
	o.Reply(&w, cursor, func(cursor uint64) uint64 {
		last = bits.Reverse64(cursor) >> (64 - depth)
		if o.Seen == 0 {
			first = last
		}
		o.Seen++
		return bits.Reverse64((last + 1) << (64 - depth))
	})
	next, err := strconv.ParseUint(strings.Fields(string(w.Buf))[2], 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return first, last, next
}

const highestTag = keep.CursorMark | (keep.CursorMark-1)&^positionMask

func TestKeptScanVisitsEachBucketOnceWithSmallCursors(t *testing.T) {
	for _, depth := range []table{1, 8, positionBits, positionBits + 2} {
		var cursor, visited uint64
		for visited == 0 || cursor != 0 {
			first, last, next := depth.page(t, highestTag, cursor, 1+1<<depth/101)
			if first != visited || next > math.MaxInt32 {
				t.Fatalf("depth %d: after %d buckets come %d to %d, and the cursor %d", depth, visited, first, last, next)
			}
			visited, cursor = last+1, next
			if plain, _, _ := depth.page(t, 0, cursor, 1); plain > visited {
				t.Fatalf("depth %d: another client skips from bucket %d to %d", depth, visited, plain)
			}
		}
		if visited != 1<<depth {
			t.Errorf("depth %d: the scan ends after %d buckets", depth, visited)
		}
	}
}

func TestKeptScanStartsOverWithAForeignCursor(t *testing.T) {
	const depth table = 24
	_, _, own := depth.page(t, keep.CursorMark, 0, 100)
	_, _, other := depth.page(t, highestTag, 0, 100)
	_, _, plain := depth.page(t, 0, 0, 96)
	for what, cursor := range map[string]uint64{
		"another generation": other, "no tag": plain, "release 0.5.0": 1<<32 | own,
	} {
		if first, _, _ := depth.page(t, keep.CursorMark, cursor, 1); first != 0 {
			t.Errorf("%s: the scan goes on at bucket %d", what, first)
		}
	}
}
