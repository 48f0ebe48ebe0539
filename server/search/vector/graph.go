package vector

import (
	"errors"

	"valkey/internal/splitmix"
	"valkey/server/search/offheap"
)

// graph holds the links between the nodes of a table. A node has a list of 2·m links on level 0, and one of m links on
// each further level up to its height. A list that is not full ends with none. Links are directed.
type graph struct {
	m      int
	random uint64

	// base holds each node's list of neighbors on level 0, at offset node·2·m.
	base offheap.Array[uint32]
	// upperAt maps a node to its offset in upper, or to none if its height is 0.
	upperAt offheap.Array[uint32]
	// upper holds, for each node that reaches above level 0, its height followed by its neighbor lists from level 1 up.
	upper offheap.Array[uint32]
	// tombstones lists the deleted nodes, which inserts reuse. It has capacity for every node, so that a delete cannot
	// fail.
	tombstones offheap.Array[uint32]
	// entry is a node of the greatest height, at which walks start. It is meaningless in an empty graph.
	entry uint32
}

// list returns a node's whole link list on a level, including the unused entries, which are none.
func (g *graph) list(node uint32, level int) []uint32 {
	if level == 0 {
		return g.base.Items[int(node)*2*g.m:][:2*g.m]
	}
	return g.upper.Items[int(g.upperAt.Items[node])+1+(level-1)*g.m:][:g.m]
}

// links returns the used entries of a node's link list. It finds the end by binary search, without a branch to
// mispredict.
func (g *graph) links(node uint32, level int) []uint32 {
	list := g.list(node, level)
	used := func(i int) int { return 1 - int((uint64(list[i])+1)>>32) }
	end := 0
	for n := len(list); n > 1; n -= n / 2 {
		end += n / 2 * used(end+n/2)
	}
	return list[:end+used(end)]
}

func (g *graph) setLinks(node uint32, level int, links []uint32) {
	list := g.list(node, level)
	for i := copy(list, links); i < len(list); i++ {
		list[i] = none
	}
}

func (g *graph) height(node uint32) int {
	if at := g.upperAt.Items[node]; at != none {
		return int(g.upper.Items[at])
	}
	return 0
}

// drawHeight returns a random height for a new node. Each further level is reached with probability 1/m.
func (g *graph) drawHeight() int {
	height := 0
	for height < levelMax && splitmix.Below(&g.random, uint64(g.m)) == 0 {
		height++
	}
	return height
}

// reserve ensures capacity for one more node.
func (g *graph) reserve() error {
	nodes := len(g.upperAt.Items) + 1
	return errors.Join(g.base.Reserve(2*g.m), g.upperAt.Reserve(1), g.upper.Reserve(1+levelMax*g.m),
		g.tombstones.Reserve(nodes-len(g.tombstones.Items)))
}

// add appends a node without links.
func (g *graph) add(height int) {
	at := uint32(none)
	if height > 0 {
		at = uint32(len(g.upper.Items))
		g.upper.Items = appendNone(append(g.upper.Items, uint32(height)), height*g.m)
	}
	g.upperAt.Items = append(g.upperAt.Items, at)
	g.base.Items = appendNone(g.base.Items, 2*g.m)
}

func appendNone(list []uint32, n int) []uint32 {
	for range n {
		list = append(list, none)
	}
	return list
}

func (g *graph) bytes() int {
	return g.base.Bytes() + g.upperAt.Bytes() + g.upper.Bytes() + g.tombstones.Bytes()
}

func (g *graph) free() {
	g.base.Free()
	g.upperAt.Free()
	g.upper.Free()
	g.tombstones.Free()
	g.entry = 0
}
