package streams

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	"valkey/store"
	"valkey/store/packed"
	"valkey/store/rdb"
)

// Walked returns copies of all elements of a stream.
func Walked(v store.Value) (list []store.Element) {
	for at, more := uint64(0), true; more; more = at != 0 {
		at = Kind{}.Walk(v, at, 100, func(e store.Element) {
			e.Key, e.Value = bytes.Clone(e.Key), bytes.Clone(e.Value)
			list = append(list, e)
		})
	}
	return list
}

// OneEntry returns a node element with a single entry, as read from a file.
func OneEntry(i int) store.Element {
	run := packed.AppendInt(packed.AppendInt(packed.AppendInt(nil, 1), 0), 1)
	run = packed.AppendInt(packed.Append(run, []byte("field")), 0)
	run = packed.AppendInt(packed.AppendInt(packed.AppendInt(run, flagSame), 0), 0)
	run = packed.AppendInt(packed.Append(run, fmt.Appendf(nil, "value %d", i)), 4)
	return store.Element{
		Tag: tagNode, Key: ID{uint64(i) + 1, 0}.appendBinary(nil), Value: packed.AppendListpack(nil, run, elements(run)),
	}
}

// Live returns the number of live stream entries in an element.
func Live(e store.Element) int {
	if e.Tag != tagNode {
		return 0
	}
	return readHead(packed.Run(e.Value)).live
}

// Change makes a random change of any sort.
func Change(ed *store.Edit, r *rand.Rand) {
	s := Open(ed)
	id := ID{uint64(r.IntN(20)), uint64(r.IntN(4))}
	name := fmt.Appendf(nil, "group %d", r.IntN(3))
	g, ok := s.Group(name)
	switch op := r.IntN(20); {
	case op < 8:
		last := s.LastID()
		pairs := [][]byte{[]byte("f"), fmt.Append(nil, r.IntN(1000)), []byte("g"), make([]byte, r.IntN(80))}
		s.Add(ID{last.Ms + uint64(r.IntN(2)), last.Seq + 1}, pairs[:2+2*r.IntN(2)])
	case op < 10:
		s.Delete(id)
	case op == 10:
		s.Trim(Trim{Max: int64(r.IntN(100)), Whole: r.IntN(2) == 0})
	case op == 11:
		s.Trim(Trim{ByID: true, Min: id, Whole: r.IntN(2) == 0})
	case !ok:
		s.CreateGroup(name, id, int64(r.IntN(9))-1)
	case op == 12 && r.IntN(10) == 0:
		g.Destroy(ed)
	default:
		changeGroup(g, id, r)
	}
}

func changeGroup(g Group, id ID, r *rand.Rand) {
	name := fmt.Appendf(nil, "consumer %d", r.IntN(4))
	c, ok := g.Consumer(name)
	switch op := r.IntN(10); {
	case !ok:
		g.CreateConsumer(name, int64(r.IntN(1000)))
	case op < 6:
		c.Deliver(Pending{ID: id, At: int64(r.IntN(10000)), Count: int64(r.IntN(5))})
	case op < 9:
		g.Ack(id)
	case r.IntN(5) == 0:
		c.Delete()
	default:
		g.Advance(id)
	}
}

// OldForm returns a payload as Redis 5 wrote it, with one entry (1-0) pending for a consumer, and its expected
// elements.
func OldForm() (payload []byte, has []store.Element) {
	first, one := OneEntry(0), ID{1, 0}
	b := append([]byte{form5, 1, idBytes}, first.Key...)
	b = append(append(b, byte(len(first.Value))), first.Value...)
	b = append(b, "\x01\x05\x00"+"\x01\x01g\x01\x00"...) // its length, the last ID, one group up to 1-0
	b = append(append(b, 1), first.Key...)
	b = append(b, "\x07\x00\x00\x00\x00\x00\x00\x00\x02"...)          // delivered at 7, twice
	b = append(b, "\x01\x01c\x09\x00\x00\x00\x00\x00\x00\x00\x01"...) // one consumer, seen at 9, with one entry
	b = append(b, first.Key...)
	consumer := consumerElement([]byte("g"), []byte("c"), 9, 9, 0, 1)
	consumer.Value = appendPending(consumer.Value, &Pending{ID: one, At: 7, Count: 2})
	return b, []store.Element{
		first, stateElement(1, 1, ID{5, 0}, one, ID{}), groupElement([]byte("g"), one, 1), consumer,
	}
}

// TestNodeIDsAreNumbers checks that a node is refused if a part of an entry's ID is not a number.
func TestNodeIDsAreNumbers(t *testing.T) {
	head := packed.AppendInt(packed.Append([]byte("\x01\x01\x00\x01\x01\x01"), []byte("field")), 0)
	for _, id := range [][2]string{{"0", "0"}, {"word", "0"}, {"0", "word"}} {
		run := packed.AppendInt(bytes.Clone(head), flagSame)
		run = packed.Append(packed.Append(run, []byte(id[0])), []byte(id[1]))
		run = packed.AppendInt(packed.Append(run, []byte("value")), 4)
		if want := id == [2]string{"0", "0"}; sound(run) != want {
			t.Errorf("%q: sound: %v", id, !want)
		}
	}
}

// FuzzForms reads arbitrary bytes in each stream form. Whatever is accepted must be valid, and survive any operation.
func FuzzForms(f *testing.F) {
	st, err := store.New(store.Options{Databases: 1, ReserveBytes: 1 << 30, Kinds: []store.Kind{Kind{}}})
	if err != nil {
		f.Fatal(err)
	}
	db, key := st.DB(0), []byte("key")
	old, _ := OldForm()
	f.Add(old, uint64(0))
	for seed := range uint64(5) {
		r := rand.New(rand.NewPCG(seed, 0))
		ed := db.Make(key, st.Hash(key), Kind{}, store.NoExpire)
		for range 50 * (seed + 1) {
			Change(&ed, r)
		}
		e := ed.End()
		p := rdb.DumpPayload(e, false)
		f.Add(p[:len(p)-10], seed)
		db.Remove(e)
	}
	f.Fuzz(func(t *testing.T, p []byte, seed uint64) {
		v, err := rdb.ReadPayload(append(bytes.Clone(p), make([]byte, 10)...), st.Kinds())
		if err != nil || v.Kind() == nil {
			return
		}
		Kind{}.Commands(key, v.Elements(), func(...[]byte) {})
		e, err := v.Put(db, key, st.Hash(key), store.NoExpire)
		if err != nil {
			return
		}
		ed, r := db.Edit(e), rand.New(rand.NewPCG(seed, 0))
		for range 30 {
			if err := (Kind{}).Check(ed.Value()); err != nil {
				t.Fatal(err)
			}
			if Of(ed.Value()).LastID().Compare(ID{1 << 60, 1 << 60}) < 0 { // Otherwise Change might run out of IDs.
				Change(&ed, r)
			}
		}
		db.Remove(ed.End())
	})
}

// TestEntryBelowItsNode loads a stream with an entry whose ID is below its node's. Valkey writes that after XSETID has
// lowered the last ID while the last node held only tombstones.
func TestEntryBelowItsNode(t *testing.T) {
	st, err := store.New(store.Options{Databases: 2, ReserveBytes: 1 << 30, Kinds: []store.Kind{Kind{}}})
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	key := []byte("key")
	ed := st.DB(0).Make(key, st.Hash(key), Kind{}, store.NoExpire)
	s := Open(&ed)
	s.Add(ID{5, 0}, words("f", "v"))
	s.Add(ID{2, 0}, words("f", "v"))
	s.Delete(ID{5, 0})
	v, err := rdb.ReadPayload(rdb.DumpPayload(ed.End(), false), st.Kinds())
	if err != nil {
		t.Fatal(err)
	}
	en, err := v.Put(st.DB(1), key, st.Hash(key), store.NoExpire)
	if err != nil {
		t.Fatal(err)
	}
	if s, err := Of(en.Value()), (Kind{}).Check(en.Value()); err != nil || s.Len() != 1 || !s.Has(ID{2, 0}) {
		t.Errorf("%d entries, %v", s.Len(), err)
	}
}
