package lists

import (
	"fmt"

	"valkey/store"
	"valkey/store/packed"
	"valkey/store/spine"
)

// Kind is the store.Kind of lists.
type Kind struct{}

// Element tags, which say what Key holds: one list element, as Walk emits it (tagElement); a node's run of Num packed
// elements (tagRun); or one large element that has a node to itself (tagPlain).
const (
	tagElement = iota
	tagRun
	tagPlain
)

// Type is store.List.
func (Kind) Type() store.Type { return store.List }

// DropsEmpty is true.
func (Kind) DropsEmpty() bool { return true }

// Len counts the elements.
func (Kind) Len(v store.Value) int {
	if isLong(v) {
		s := spine.At(v.Arena, rootOf(v))
		return s.Len()
	}
	_, count := shortOf(v)
	return count
}

// Outside returns the arena bytes of a long list's spine and nodes.
func (Kind) Outside(v store.Value) int {
	if !isLong(v) {
		return 0
	}
	l := spineOf(v)
	return l.Bytes()
}

// Free frees nodes that hold about n elements in total, starting at the tail.
func (Kind) Free(v store.Value, n int) bool {
	if !isLong(v) {
		return false
	}
	l := spineOf(v)
	return l.Drain(max(1, n*l.Nodes()/max(1, l.Len())))
}

// Copy copies the spine.
func (Kind) Copy(v store.Value) {
	if isLong(v) {
		l := spineOf(v)
		setRoot(v, l.Copy())
	}
}

// Walk emits up to n elements; the cursor is an index.
func (Kind) Walk(v store.Value, at uint64, n int, each func(store.Element)) uint64 {
	l := Of(v)
	var text [packed.IntTextMax]byte
	l.Each(int(at), n, func(e packed.Element) bool {
		at++
		each(store.Element{Key: e.Bytes(&text)})
		return true
	})
	if int(at) >= l.Len() {
		return 0
	}
	return at
}

// WalkNodes is like Walk, but emits whole nodes of a quicklist; the cursor is then a node number.
func (k Kind) WalkNodes(v store.Value, at uint64, n int, each func(store.Element)) uint64 {
	if v.Encoding != store.Quicklist {
		return k.Walk(v, at, n, each)
	}
	l := spineOf(v)
	for end := at + uint64(max(n/walkNodes, 1)); at < uint64(l.Nodes()); at++ {
		if at == end {
			return at
		}
		node := l.Nth(int(at))
		each(nodeElement(l.Run(node), l.Count(node), l.Plain(node)))
	}
	return 0
}

func nodeElement(run []byte, count int, plain bool) store.Element {
	if plain {
		return store.Element{Tag: tagPlain, Key: run, Num: 1}
	}
	return store.Element{Tag: tagRun, Key: run, Num: int64(count)}
}

// Add appends an element or a node. A loaded list keeps the node boundaries that it was written with, and is a listpack
// if it has one node within the limit.
func (Kind) Add(ed *store.Edit, e store.Element) error {
	v := ed.Value()
	if e.Tag == tagElement {
		if v.Encoding != store.Quicklist && !takes(v, e.Key) {
			becomeQuicklist(ed)
		}
		PushTail(ed, e.Key)
		return nil
	}
	if e.Tag == tagRun && len(v.Body) == 0 && !exceeds(v, packed.ListpackExtra+len(e.Key), int(e.Num)) {
		copy(open(ed, 0, 0, len(e.Key), int(e.Num)), e.Key)
		return nil
	}
	if v.Encoding != store.Quicklist {
		becomeQuicklist(ed)
	}
	l := spineOf(ed.Value())
	l.Append(e.Key, int(e.Num), e.Tag == tagPlain)
	return nil
}

// takes reports whether a list that is being loaded can take text and stay a listpack.
func takes(v store.Value, text []byte) bool {
	l := spine.List{Fill: fill(v), Large: v.Limits.ListLarge}
	run, count := listpack(v)
	if !l.Takes(len(run), count, len(text)) {
		return false
	}
	return count > 0 || !l.Exceeds(packed.ListpackExtra+packed.SizeOf(text), 1)
}

// Digest mixes the elements in order.
func (k Kind) Digest(v store.Value, d *store.Digest) {
	k.Walk(v, 0, k.Len(v), func(e store.Element) { d.Mix(e.Key) })
}

// commandElements is how many elements one command of the append-only file adds.
const commandElements = 64

var wordRPush = []byte("RPUSH")

// Commands emits RPUSH commands of up to commandElements elements each.
func (Kind) Commands(key []byte, batch []store.Element, emit func(argv ...[]byte)) {
	argv := [][]byte{wordRPush, key}
	add := func(text []byte) {
		if argv = append(argv, text); len(argv) == commandElements+2 {
			emit(argv...)
			argv = argv[:2]
		}
	}
	for _, e := range batch {
		if e.Tag != tagRun {
			add(e.Key)
			continue
		}
		packed.Each(e.Key, int(e.Num), func(p packed.Element) bool {
			add(p.Append(nil))
			return true
		})
	}
	if len(argv) > 2 {
		emit(argv...)
	}
}

// Compact moves nodes.
func (Kind) Compact(v store.Value, at uint64, n int) (next uint64) {
	if !isLong(v) {
		return 0
	}
	l := spineOf(v)
	return l.Compact(at, n)
}

// Check verifies the value.
func (Kind) Check(v store.Value) error {
	if isLong(v) {
		l := spineOf(v)
		if err := l.Check(); err != nil {
			return err
		}
		if n := l.Nodes(); v.Encoding == store.Listpack && (n != 1 || l.Plain(l.First())) {
			return fmt.Errorf("lists: a listpack of %d nodes", n)
		}
		return nil
	}
	run, count := shortOf(v)
	if len(run) > shortMax {
		return fmt.Errorf("lists: %d bytes in a body", len(run))
	}
	return packed.CheckRun(run, count)
}

// Shape describes the nodes of a quicklist, for DEBUG OBJECT; fast leaves out what needs a walk.
func (Kind) Shape(v store.Value, fast bool) string {
	if v.Encoding != store.Quicklist {
		return ""
	}
	l := spineOf(v)
	compressed := 0
	if l.Depth > 0 {
		compressed = 1
	}
	text := fmt.Sprintf(" ql_nodes:%d ql_avg_node:%.2f ql_listpack_max:%d ql_compressed:%d", l.Nodes(),
		float64(l.Len())/float64(l.Nodes()), l.Fill, compressed)
	if fast {
		return text
	}
	size := 0
	for n, ok := l.First(), true; ok; n, ok = l.Next(n) {
		size += l.Size(n)
		if !l.Plain(n) {
			size += packed.ListpackExtra
		}
	}
	return text + fmt.Sprintf(" ql_uncompressed_size:%d", size)
}
