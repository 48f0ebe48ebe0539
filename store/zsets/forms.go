package zsets

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math"

	"valkey/internal/double"
	"valkey/store"
	"valkey/store/packed"
)

// The RDB type bytes of sorted sets.
const (
	codeTexts    = 3 // scores as text
	codeDoubles  = 5
	codeZiplist  = 12
	codeListpack = 17
)

// The values of store.Element.Tag for elements that are read from an RDB file or payload.
const (
	// fromPacked marks a member that was read from a listpack or ziplist. Such a set stays small as long as its number of
	// members permits, however long they are.
	fromPacked = 1 + iota
	// wholeRun marks an element whose Value is an entire small sorted set, already packed so that it can be stored
	// unchanged.
	wholeRun
	// following marks a new member that sorts after all earlier ones; see WalkNodes.
	following
)

var forms = []store.Form{
	{Code: codeListpack, Write: writeListpack, Read: readListpack},
	{Code: codeDoubles, Write: writeDoubles, Read: readDoubles, Flat: true, Head: writeCount, Part: writeMember},
	{Code: codeTexts, Read: readTexts},
	{Code: codeZiplist, Read: readZiplist},
}

// Forms are the forms of a sorted set.
func (Kind) Forms() []store.Form { return forms }

// Form returns the RDB encoding for v, which depends on whether v is a small or a big sorted set.
func (Kind) Form(v store.Value, _ int) store.Form {
	if (Set{v}).big() {
		return forms[1]
	}
	return forms[0]
}

func writeListpack(w store.PartWriter, v store.Value) {
	s := Set{v}
	w.Listpack(s.run(), 2*s.Len())
}

// writeDoubles writes the members in descending order, as Valkey does, so that a Valkey that loads them can insert each
// at the head of its skip list.
func writeDoubles(w store.PartWriter, v store.Value) {
	s := Set{v}
	writeCount(w, v)
	var c Cursor
	for c.Seek(s, s.Len()-1, true); c.Next(); {
		writeMember(w, &store.Element{Key: c.Member(), Score: c.Score()})
	}
}

func writeCount(w store.PartWriter, v store.Value) { w.Count(Set{v}.Len()) }

func writeMember(w store.PartWriter, e *store.Element) {
	w.Text(e.Key)
	w.Word(math.Float64bits(e.Score))
}

func readDoubles(r store.PartReader, add func(store.Element) error) error {
	return readMembers(r, add, func() (float64, error) {
		b, err := r.Raw(8)
		if err != nil {
			return 0, err
		}
		return math.Float64frombits(binary.LittleEndian.Uint64(b)), nil
	})
}

// Special values of a score's length byte, which stand for a score with no text after it.
const (
	textNaN      = 253
	textInf      = 254
	textMinusInf = 255
)

func readTexts(r store.PartReader, add func(store.Element) error) error {
	return readMembers(r, add, func() (float64, error) {
		b, err := r.Raw(1)
		if err != nil {
			return 0, err
		}
		switch n := int(b[0]); n {
		case textNaN:
			return math.NaN(), nil
		case textInf:
			return math.Inf(1), nil
		case textMinusInf:
			return math.Inf(-1), nil
		default:
			b, err = r.Raw(n)
		}
		if err != nil {
			return 0, err
		}
		f, err := double.Parse(b)
		if errors.Is(err, double.ErrSyntax) {
			return 0, r.Corrupt("a score that is not a number")
		}
		return f, nil
	})
}

func readMembers(r store.PartReader, add func(store.Element) error, score func() (float64, error)) error {
	n, err := r.Count()
	for e := (store.Element{Total: int32(min(n, math.MaxInt32))}); n > 0 && err == nil; n-- {
		if e.Key, err = r.Text(); err != nil {
			break
		}
		if e.Score, err = score(); err != nil {
			break
		}
		if math.IsNaN(e.Score) {
			return r.Corrupt(errNaN.Error())
		}
		err = add(e)
	}
	return err
}

func readListpack(r store.PartReader, add func(store.Element) error) error {
	b, err := r.Text()
	if err != nil {
		return err
	}
	if n, plain := packed.Plain(b, 2, math.MaxInt, double.TextMax); plain && inOrder(packed.Run(b)) {
		return add(store.Element{Tag: wholeRun, Total: int32(n), Value: packed.Run(b)})
	}
	return addPacked(r, b, packed.WalkListpack, add)
}

// inOrder reports whether run, a packed sequence of distinct members and their scores, is sorted, and has its scores
// encoded as a small sorted set stores them.
func inOrder(run []byte) bool {
	var last []byte // the run, starting at the previous member
	var room [2][packed.IntTextMax]byte
	for lastScore := 0.0; len(run) > 0; {
		rest := run[packed.Size(run):]
		var score float64
		if text, isText := packed.FirstText(rest); isText {
			var err error
			if score, err = double.Parse(text); err != nil || score == 0 {
				return false
			}
		} else {
			score = firstScore(rest)
		}
		if last != nil && score <= lastScore {
			if score < lastScore || bytes.Compare(firstText(run, &room[0]), firstText(last, &room[1])) < 0 {
				return false
			}
		}
		last = run
		lastScore = score
		run = rest[packed.Size(rest):]
	}
	return true
}

// unpack splits an element that holds an entire packed set (see wholeRun) into one element per member.
func unpack(whole store.Element) []store.Element {
	members, run := make([]store.Element, whole.Total), whole.Value
	for i := range members {
		member, size := packed.First(run)
		members[i] = store.Element{Tag: fromPacked, Key: member.Append(nil), Score: firstScore(run[size:])}
		run = run[packed.Advance(run, size, 1):]
	}
	return members
}

func readZiplist(r store.PartReader, add func(store.Element) error) error {
	b, err := r.Text()
	if err != nil {
		return err
	}
	return addPacked(r, b, packed.WalkZiplist, add)
}

// addPacked calls add for each member in b, a listpack or ziplist of alternating members and scores.
func addPacked(
	r store.PartReader, b []byte, walk func([]byte, func(packed.Element)) string, add func(store.Element) error,
) (err error) {
	n, member := 0, store.Element{Tag: fromPacked}
	seen := make(map[string]struct{}, min(len(b)/16, store.DefaultLimits.ZSet.Entries))
	why := walk(b, func(e packed.Element) {
		n++
		if n%2 == 1 || err != nil {
			member.Key = e.Append(nil)
			return
		}
		member.Score = float64(e.Num)
		if !e.IsNum {
			if member.Score, err = double.Parse(e.Text); errors.Is(err, double.ErrSyntax) {
				err = r.Corrupt("a score that is not a number")
				return
			}
		}
		seen[string(member.Key)] = struct{}{}
		if len(seen) < n/2 {
			err = r.Corrupt(errTwice.Error())
			return
		}
		err = add(member)
	})
	switch {
	case why != "":
		return r.Corrupt(why)
	case n%2 == 1:
		return r.Corrupt("a member without a score")
	}
	return err
}
