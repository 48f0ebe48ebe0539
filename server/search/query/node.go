package query

import (
	"slices"

	"valkey/server/search/geo"
	"valkey/server/search/numeric"
	"valkey/server/search/schema"
	"valkey/server/search/tag"
	"valkey/server/search/text"
)

// Op is what a node does.
type Op uint8

// The operations.
const (
	And Op = iota + 1
	Or
	Not
	Tags
	Range
	Text
	All
	None
	Optional // matches every document, and adds its child's relevance where that matches
	Weighted // multiplies its child's relevance
	Missing  // the document lacks the field
	Empty    // the TEXT field is the empty string
	Geo
	VectorRange
)

// Node is a part of a filter.
type Node struct {
	Op       Op
	Children []*Node       // of And and Or; Not, Optional and Weighted have one
	Field    *schema.Field // of Tags, Range, Missing, Empty, Geo and VectorRange
	Tags     []tag.Pattern
	Range    numeric.Range
	Circle   geo.Circle
	Within   *Within
	Weight   float64
	Text     *text.Query // a word or a phrase
	Near     *Near       // of an And whose words must stand close together, or in order
}

// Near is what SLOP and INORDER ask of the words of an And.
type Near struct {
	Slop    int // words that may lie between; text.AnySlop for any number
	InOrder bool
}

// KNN asks for the documents whose vectors are nearest to one.
type KNN struct {
	Field  *schema.Field
	Vector []float32
	K      int
	EF     int    // 0 is the field's EF_RUNTIME
	As     string // the name of the distance in replies
}

// Within asks for the documents whose vectors are no farther from one than a radius.
type Within struct {
	Vector  []float32
	Radius  float32
	Epsilon float64
	As      string // the name of the distance in replies; empty if they do not have it
}

// Unweighted returns the node that is left without the weights around it.
func (n *Node) Unweighted() *Node {
	for n.Op == Weighted {
		n = n.Children[0]
	}
	return n
}

// Requires reports whether all documents that match a node match a part of it.
func (n *Node) Requires(part *Node) bool {
	joinsAll := n.Op == And || n.Op == Weighted
	return n == part || joinsAll && slices.ContainsFunc(n.Children, func(child *Node) bool { return child.Requires(part) })
}

func (n *Node) appendLeaves(leaves []*text.Query) []*text.Query {
	if n.Op == Text {
		return append(leaves, n.Text)
	}
	if n.Op != Not {
		for _, child := range n.Children {
			leaves = child.appendLeaves(leaves)
		}
	}
	return leaves
}

func above(op Op, child *Node) *Node { return &Node{Op: op, Children: []*Node{child}} }
