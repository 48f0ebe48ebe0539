package json

import (
	"math"
	"strconv"

	"valkey/store"
	"valkey/store/mem"
)

// Kind is the type ReJSON-RL. The body of a document is its root: a packed value, or a handle.
type Kind struct{}

// partEncoding marks what was taken out of a document and waits to be freed. Documents are store.Raw.
const partEncoding = store.Quicklist

// Type is store.JSON.
func (Kind) Type() store.Type { return store.JSON }

// count adds a document to the tally, or with the sign -1 takes it out.
func count(env *store.Env, body []byte, sign int64) {
	if len(body) > 0 {
		t := env.Tally(store.JSON)
		t.Values += sign
		t.Bytes += sign * int64(Value{env, body}.Bytes())
	}
}

// DropsEmpty is false: an empty array is a document.
func (Kind) DropsEmpty() bool { return false }

// Len counts the elements of a walk.
func (Kind) Len(v store.Value) int {
	if len(v.Body) == 0 {
		return 0
	}
	return trees{env: v.Env}.elements(v.Body)
}

// hasTree reports whether a body refers to memory; one that is being freed has no root at the end.
func hasTree(v store.Value) bool { return len(v.Body) > 0 && isTree(v.Body) && rootOf(v.Body) != 0 }

// Outside is what the trees take.
func (Kind) Outside(v store.Value) int {
	if !hasTree(v) {
		return 0
	}
	return trees{env: v.Env}.weigh(v.Body).bytes
}

// eachTree calls f with each handle among the items of a leaf, until it returns false.
func eachTree(typ Type, n *node, items []byte, f func(handle []byte) bool) bool {
	for it := (item{}); n.bytes > allocated(n.size) && len(items) > 0; {
		items = it.next(typ, items)
		if isTree(it.value) && !f(it.value) {
			return false
		}
	}
	return true
}

// nodeCost is how many elements a node counts for when it is freed or moved.
const nodeCost = 16

// dying is the count of a root whose tree is being freed.
const dying = -1

// Free frees some nodes.
func (Kind) Free(v store.Value, n int) (more bool) {
	if !hasTree(v) {
		count(v.Env, v.Body, -1)
		return false
	}
	f := freeing{trees{env: v.Env}, n}
	root, _ := f.read(rootOf(v.Body))
	if root.count != dying && v.Encoding != partEncoding {
		count(v.Env, v.Body, -1)
	}
	root.count = dying
	if !f.index(v.Body) {
		return true
	}
	used := v.Arena.Used()
	if f.tree(v.Body) {
		return false
	}
	root.bytes -= used - v.Arena.Used() // the other sums are not read again
	return true
}

// freeing frees within a budget. Its methods report whether all is freed, and zero the references to what is.
type freeing struct {
	trees
	budget int
}

func (f *freeing) index(handle []byte) bool {
	if indexOf(handle) == 0 {
		return true
	}
	index := f.trees.index(handle)
	if f.budget <= 0 || index.Drain(f.budget) {
		return false
	}
	setIndex(handle, 0)
	f.budget -= nodeCost
	return true
}

func (f *freeing) tree(handle []byte) bool {
	if rootOf(handle) != 0 && (!f.index(handle) || !f.node(typeOf(handle), rootOf(handle))) {
		return false
	}
	setRoot(handle, 0)
	return true
}

func (f *freeing) node(typ Type, r mem.Ref) bool {
	n, items := f.read(r)
	if f.budget <= 0 || n.height == 0 && !eachTree(typ, n, items, f.tree) {
		return false
	}
	for slot := 0; n.height > 0 && slot < len(items)/childBytes; slot++ {
		if child, _ := childOf(items, slot); child != 0 && !f.node(typ, child) {
			return false
		}
		setChild(items, slot, 0, 0)
	}
	f.env.Arena.Free(r, nodeBytes+n.size)
	f.budget -= nodeCost
	return true
}

// Copy copies the trees.
func (Kind) Copy(v store.Value) {
	if hasTree(v) {
		trees{env: v.Env}.copyTree(v.Body)
	}
	count(v.Env, v.Body, 1)
}

func (t trees) copyTree(handle []byte) bool {
	index := t.index(handle)
	if indexOf(handle) != 0 {
		setIndex(handle, index.Clone())
	}
	setRoot(handle, t.copyNode(typeOf(handle), rootOf(handle)))
	return true
}

func (t trees) copyNode(typ Type, r mem.Ref) mem.Ref {
	n, _ := t.read(r)
	r = t.env.Arena.Copy(r, nodeBytes+n.size)
	n, items := t.read(r)
	if n.height == 0 {
		eachTree(typ, n, items, t.copyTree)
	}
	for slot := 0; n.height > 0 && slot < len(items)/childBytes; slot++ {
		child, mark := childOf(items, slot)
		setChild(items, slot, t.copyNode(typ, child), mark)
	}
	return r
}

// Compact moves nodes; indexes stay. The place is a number of bytes, in the order in which the nodes are reached.
// Nothing moves under a cut, which knows nodes by their addresses.
func (Kind) Compact(v store.Value, at uint64, n int) (next uint64) {
	if !hasTree(v) || v.Cuts != nil {
		return 0
	}
	c := compacting{trees: trees{env: v.Env}, from: int(at), budget: max(n, 1)}
	if c.tree(v.Body) {
		return 0
	}
	return uint64(c.at)
}

// compacting moves within a budget. Its methods report whether they have come to the end.
type compacting struct {
	trees
	from, at, budget int
}

func (c *compacting) tree(handle []byte) bool {
	stop := c.at + c.weigh(handle).bytes
	root, done := c.node(typeOf(handle), rootOf(handle))
	setRoot(handle, root)
	if done {
		c.at = stop
	}
	return done
}

func (c *compacting) node(typ Type, r mem.Ref) (to mem.Ref, done bool) {
	n, _ := c.read(r)
	switch {
	case c.at+n.bytes <= c.from:
		c.at += n.bytes
		return r, true
	case c.budget <= 0:
		return r, false
	case c.at >= c.from:
		r, _ = c.env.Arena.Move(r, nodeBytes+n.size)
		c.budget -= nodeCost
	}
	n, items := c.read(r)
	c.at += allocated(n.size)
	if n.height == 0 {
		return r, eachTree(typ, n, items, c.tree)
	}
	for slot := range len(items) / childBytes {
		child, mark := childOf(items, slot)
		child, done = c.node(typ, child)
		setChild(items, slot, child, mark)
		if !done {
			break
		}
	}
	return r, done
}

// Digest mixes the document as valkey-json does: each value ends a sequence, and the order of sequences is lost.
func (Kind) Digest(v store.Value, d *store.Digest) {
	var all store.Digest
	digestValue(&all, store.Digest{}, Of(v))
	d.XorDigest(&all)
}

// digestValue adds a value to all; sequence has its name, if it is a member.
func digestValue(all *store.Digest, sequence store.Digest, v Value) {
	var text []byte
	switch v.Type() {
	case Null:
		text = []byte("-1")
	case Bool:
		text = []byte{'0' + v.b[0] - tagFalse}
	case Integer:
		text = strconv.AppendInt(nil, v.Int(), 10)
	case Number:
		text = strconv.AppendInt(nil, int64(math.Float64bits(v.Float())), 10)
	case String:
		text = v.Text(&text)
	case Array:
		text = strconv.AppendInt(nil, int64(v.Len()), 10)
		for _, element := range v.Elements {
			digestValue(all, store.Digest{}, element)
		}
	case Object:
		text = strconv.AppendInt(nil, int64(v.Len()), 10)
		for name, member := range v.Members {
			var named store.Digest
			named.Mix(name)
			digestValue(all, named, member)
		}
	}
	sequence.Mix(text)
	all.XorDigest(&sequence)
}
