package streams

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"valkey/store"
)

// modelEntry is an entry of the model, or its tombstone.
type modelEntry struct {
	id    ID
	pairs []string
	dead  bool
}

// model is a stream as nodes of entries, and one group as a list.
type model struct {
	nodes   [][]modelEntry
	last    ID
	deleted ID
	pending []modelPending
}

type modelPending struct {
	Pending
	consumer string
}

func (m *model) entries() (all []modelEntry) {
	for _, n := range m.nodes {
		for _, e := range n {
			if !e.dead {
				all = append(all, e)
			}
		}
	}
	return all
}

func live(n []modelEntry) (sum int) {
	for _, e := range n {
		if !e.dead {
			sum++
		}
	}
	return sum
}

func (m *model) add(id ID, pairs []string, nodeMax int) {
	if len(m.nodes) == 0 || len(m.nodes[len(m.nodes)-1]) >= nodeMax {
		m.nodes = append(m.nodes, nil)
	}
	last := &m.nodes[len(m.nodes)-1]
	*last = append(*last, modelEntry{id: id, pairs: pairs})
	m.last = id
}

func (m *model) delete(id ID) bool {
	for i, n := range m.nodes {
		for j := range n {
			if n[j].id != id || n[j].dead {
				continue
			}
			n[j].dead = true
			if live(n) == 0 {
				m.nodes = slices.Delete(m.nodes, i, i+1)
			}
			if id.Compare(m.deleted) > 0 {
				m.deleted = id
			}
			return true
		}
	}
	return false
}

// trim removes entries one by one, and the nodes that become empty. With Whole (~), it removes only entire nodes.
func (m *model) trim(t Trim) (gone int64) {
	for len(m.nodes) > 0 {
		n := m.nodes[0]
		left := int64(len(m.entries()))
		all := t.ByID && n[len(n)-1].id.Compare(t.Min) < 0 || !t.ByID && left > t.Max && left-int64(live(n)) >= t.Max
		if t.AtMost > 0 && gone+int64(live(n)) > t.AtMost || !all && t.Whole || !t.ByID && left <= t.Max {
			return gone
		}
		if all {
			gone += int64(live(n))
			m.nodes = m.nodes[1:]
			continue
		}
		for i := range n {
			if t.ByID && n[i].id.Compare(t.Min) >= 0 || !t.ByID && left <= t.Max {
				break
			}
			if !n[i].dead {
				n[i].dead = true
				left--
				gone++
			}
		}
		return gone
	}
	return gone
}

func (m *model) find(id ID) int {
	return slices.IndexFunc(m.pending, func(p modelPending) bool { return p.ID == id })
}

// listed returns the entries in a range.
func listed(s Stream, from, to ID, backward bool) (all []modelEntry) {
	for r := s.Range(from, to, backward); r.Next(); {
		e := modelEntry{id: r.ID}
		for range r.Fields {
			field, value := r.Pair()
			e.pairs = append(e.pairs, string(field.Append(nil)), string(value.Append(nil)))
		}
		all = append(all, e)
	}
	return all
}

const nodeMax = 5

// TestModel runs random operations on a stream and on a naive model.
func TestModel(t *testing.T) {
	st, err := store.New(store.Options{Databases: 1, ReserveBytes: 1 << 30, Kinds: []store.Kind{Kind{}}})
	if err != nil {
		t.Fatal(err)
	}
	st.SetLimits(store.Limits{StreamEntries: nodeMax})
	for seed := range uint64(20) {
		r := rand.New(rand.NewPCG(seed, 0))
		key := fmt.Append(nil, seed)
		ed := st.DB(0).Make(key, st.Hash(key), Kind{}, store.NoExpire)
		s, m := Open(&ed), &model{}
		g, _ := s.CreateGroup([]byte("g"), ID{}, 0)
		for i := range 600 {
			stepEntries(t, s, m, r)
			stepGroup(t, g, m, r)
			if i%10 == 0 {
				compare(t, s, g, m, r)
				if err := (Kind{}).Check(ed.Value()); err != nil {
					t.Fatalf("seed %d, step %d: %v", seed, i, err)
				}
			}
		}
		ed.End()
	}
}

// someID returns a random ID, usually that of an existing entry.
func (m *model) someID(r *rand.Rand) ID {
	if all := m.entries(); len(all) > 0 && r.IntN(4) > 0 {
		return all[r.IntN(len(all))].id
	}
	return ID{uint64(r.IntN(50)), uint64(r.IntN(50))}
}

func stepEntries(t *testing.T, s Stream, m *model, r *rand.Rand) {
	t.Helper()
	switch op := r.IntN(20); {
	case op < 13:
		id := ID{m.last.Ms + uint64(r.IntN(2)), m.last.Seq + 1}
		var pairs []string
		for i := range 1 + r.IntN(3) {
			pairs = append(pairs, fmt.Sprintf("field %d", i*r.IntN(3)), fmt.Sprint(r.IntN(100000)-50000))
		}
		argv := make([][]byte, len(pairs))
		for i, p := range pairs {
			argv[i] = []byte(p)
		}
		s.Add(id, argv)
		m.add(id, pairs, nodeMax)
	case op < 18:
		id := m.someID(r)
		if got, want := s.Delete(id), m.delete(id); got != want {
			t.Fatalf("delete of %v: %v, want %v", id, got, want)
		}
	default:
		trim := Trim{
			ByID: r.IntN(2) == 0, Min: m.someID(r), Max: int64(r.IntN(60)), Whole: r.IntN(2) == 0, AtMost: int64(r.IntN(40)),
		}
		if !trim.Whole {
			trim.AtMost = 0
		}
		if got, want := s.Trim(trim), m.trim(trim); got != want {
			t.Fatalf("%+v removes %d, want %d", trim, got, want)
		}
	}
}

func stepGroup(t *testing.T, g Group, m *model, r *rand.Rand) {
	t.Helper()
	name := fmt.Sprintf("consumer %d", r.IntN(5))
	c, ok := g.Consumer([]byte(name))
	if !ok {
		c, _ = g.CreateConsumer([]byte(name), 1)
	}
	id := m.someID(r)
	at := m.find(id)
	switch op := r.IntN(40); {
	case op < 25:
		p := Pending{ID: id, At: int64(r.IntN(1 << 30)), Count: int64(r.IntN(300))}
		c.Deliver(p)
		if at < 0 {
			m.pending = append(m.pending, modelPending{p, name})
		} else {
			m.pending[at] = modelPending{p, name}
		}
	case op < 28:
		n := r.IntN(5)
		c.Redeliver(id, int64(n), func(p Pending) Pending {
			p.Count += 100
			return p
		})
		slices.SortFunc(m.pending, func(a, b modelPending) int { return a.ID.Compare(b.ID) })
		for i, p := range m.pending {
			if n > 0 && p.consumer == name && p.ID.Compare(id) >= 0 {
				m.pending[i].Count += 100
				n--
			}
		}
	case op < 39:
		if g.Ack(id) != (at >= 0) {
			t.Fatalf("ack of %v: want %v", id, at >= 0)
		}
		if at >= 0 {
			m.pending = slices.Delete(m.pending, at, at+1)
		}
	default:
		n := len(m.pending)
		m.pending = slices.DeleteFunc(m.pending, func(p modelPending) bool { return p.consumer == name })
		if got := c.Delete(); got != n-len(m.pending) {
			t.Fatalf("%s had %d entries, want %d", name, got, n-len(m.pending))
		}
	}
}

// compare checks the results of all queries on the stream and its group against the model.
func compare(t *testing.T, s Stream, g Group, m *model, r *rand.Rand) {
	t.Helper()
	all := m.entries()
	if s.Len() != len(all) || s.Nodes() != len(m.nodes) || s.MaxDeletedID() != m.deleted || s.LastID() != m.last {
		t.Fatalf("%d entries in %d nodes, want %d in %d", s.Len(), s.Nodes(), len(all), len(m.nodes))
	}
	if len(all) > 0 && s.FirstID() != all[0].id || len(all) == 0 && s.FirstID() != (ID{}) {
		t.Fatalf("the first ID is %v", s.FirstID())
	}
	from, to := m.someID(r), m.someID(r)
	want := slices.DeleteFunc(all, func(e modelEntry) bool { return e.id.Compare(from) < 0 || e.id.Compare(to) > 0 })
	got := listed(s, from, to, false)
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Fatalf("from %v to %v: %v, want %v", from, to, got, want)
	}
	slices.Reverse(want)
	if got := listed(s, from, to, true); fmt.Sprint(got) != fmt.Sprint(want) {
		t.Fatalf("from %v back to %v: %v, want %v", to, from, got, want)
	}
	finder := s.Finder()
	ids := []ID{m.someID(r), m.someID(r), m.someID(r), m.someID(r), m.someID(r), m.someID(r)}
	slices.SortFunc(ids[2:], ID.Compare)
	for _, id := range ids {
		want := slices.ContainsFunc(m.entries(), func(e modelEntry) bool { return e.id == id })
		if got := finder.Find(id); got != want || got && finder.ID != id {
			t.Fatalf("%v of %v is found: %v, want %v", id, ids, got, want)
		}
	}
	slices.SortFunc(m.pending, func(a, b modelPending) int { return a.ID.Compare(b.ID) })
	if r.IntN(4) == 0 {
		byTime := slices.Clone(m.pending)
		slices.SortStableFunc(byTime, func(a, b modelPending) int { return cmp.Compare(a.At, b.At) })
		same := func(p Pending, want modelPending) bool { return p.ID == want.ID && p.Count == want.Count }
		if got := slices.Collect(g.Stalest); !slices.EqualFunc(got, byTime, same) {
			t.Fatalf("by time %v are pending, want %v", got, byTime)
		}
	}
	left := m.pending
	g.Each(from, func(p Pending) bool {
		for len(left) > 0 && left[0].ID.Compare(from) < 0 {
			left = left[1:]
		}
		owner := string(g.Owner(p).Name())
		p.consumer = 0
		if len(left) == 0 || left[0] != (modelPending{p, owner}) {
			t.Fatalf("%+v of %s is pending, want %+v", p, owner, left)
		}
		left = left[1:]
		return true
	})
	if g.Pending() != len(m.pending) || len(left) > 0 && left[len(left)-1].ID.Compare(from) >= 0 {
		t.Fatalf("%d entries are pending, want %d; not listed: %v", g.Pending(), len(m.pending), left)
	}
	if len(m.pending) > 0 {
		first, last := g.PendingRange()
		if first != m.pending[0].ID || last != m.pending[len(m.pending)-1].ID {
			t.Fatalf("pending from %v to %v", first, last)
		}
	}
}
