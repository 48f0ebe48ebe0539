package zsets

import (
	"encoding/binary"
	"errors"
	"math"

	"valkey/internal/double"
	"valkey/store"
	"valkey/store/packed"
)

// The forms in which files have sorted sets: the codes are those of Valkey.
const (
	codeTexts    = 3 // scores as text
	codeDoubles  = 5
	codeZiplist  = 12
	codeListpack = 17
)

// fromPacked is the tag of members that were read from a listpack or ziplist. Such a set stays small as long as its
// number of members permits, however long they are.
const fromPacked = 1

var forms = []store.Form{
	{Code: codeListpack, Write: writeListpack, Read: readListpack},
	{Code: codeDoubles, Write: writeDoubles, Read: readDoubles, Head: writeCount, Part: writeMember},
	{Code: codeTexts, Read: readTexts},
	{Code: codeZiplist, Read: readZiplist},
}

// Forms are the forms of a sorted set.
func (Kind) Forms() []store.Form { return forms }

// Form follows the encoding.
func (Kind) Form(v store.Value, _ int) store.Form {
	if (Set{v}).big() {
		return forms[1]
	}
	return forms[0]
}

func writeListpack(w store.PartWriter, v store.Value) {
	s := Set{v}
	w.Text(packed.AppendListpack(nil, s.run(), 2*s.Len()))
}

// writeDoubles goes down, as Valkey does, whose skip list then takes each member at its head.
func writeDoubles(w store.PartWriter, v store.Value) {
	s := Set{v}
	writeCount(w, v)
	var c Cursor
	for c.Seek(s, s.Len()-1, true); c.Next(); {
		writeMember(w, store.Element{Key: c.Member(), Score: c.Score()})
	}
}

func writeCount(w store.PartWriter, v store.Value) { w.Count(Set{v}.Len()) }

func writeMember(w store.PartWriter, e store.Element) {
	var score [8]byte
	binary.LittleEndian.PutUint64(score[:], math.Float64bits(e.Score))
	w.Text(e.Key)
	w.Raw(score[:])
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

// Lengths of a score's text that stand for numbers without one.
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
	for ; n > 0 && err == nil; n-- {
		var e store.Element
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
	return readPacked(r, add, packed.WalkListpack)
}

func readZiplist(r store.PartReader, add func(store.Element) error) error {
	return readPacked(r, add, packed.WalkZiplist)
}

// readPacked reads members and scores, in turn, from one string.
func readPacked(
	r store.PartReader, add func(store.Element) error, walk func([]byte, func(packed.Element)) string,
) error {
	b, err := r.Text()
	if err != nil {
		return err
	}
	n, member := 0, store.Element{Tag: fromPacked}
	seen := make(map[string]struct{}, min(len(b)/16, store.DefaultLimits.ZSet.Entries))
	why := walk(b, func(e packed.Element) {
		if n++; n%2 == 1 || err != nil {
			member.Key = e.Append(nil)
			return
		}
		if member.Score = float64(e.Num); !e.IsNum {
			if member.Score, err = double.Parse(e.Text); errors.Is(err, double.ErrSyntax) {
				err = r.Corrupt("a score that is not a number")
				return
			}
		}
		if seen[string(member.Key)] = struct{}{}; len(seen) < n/2 {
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
