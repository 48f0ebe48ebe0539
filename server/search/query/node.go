package query

import (
	"slices"

	"valkey/server/search/geo"
	"valkey/server/search/numeric"
	"valkey/server/search/schema"
	"valkey/server/search/tag"
	"valkey/server/search/text"
)

// Op is the kind of a Node.
type Op uint8

// The kinds of Node.
const (
	And Op = iota + 1
	Or
	Not
	Tags
	Range
	Text
	All
	None
	// Optional matches every document, and adds its child's relevance where the child matches.
	Optional
	// Weighted matches what its child does, and multiplies the child's relevance by Weight.
	Weighted
	// Missing matches the documents that lack the field.
	Missing
	// Empty matches the documents whose TEXT field is the empty string.
	Empty
	Geo
	VectorRange
)

// Node is a node in the syntax tree of a query's filter.
type Node struct {
	Op Op
	// Children holds the operands of And and Or. Not, Optional and Weighted have exactly one; other nodes have none.
	Children []*Node
	// Field is set for Tags, Range, Missing, Empty, Geo and VectorRange, and is nil otherwise.
	Field  *schema.Field
	Tags   []tag.Pattern
	Range  numeric.Range
	Circle geo.Circle
	Within *Within
	Weight float64
	// Text is the word or phrase that a Text node matches.
	Text *text.Query
	// Near is nil except for an And whose words must stand close together or in order.
	Near *Near
	// Word is set only with Options.Redis, in a node that matches one word along with its stem and synonyms. It is the
	// leaf for the word itself. A $weight on such a node applies only to that word, so the parser stores the weight in
	// Word.
	Word *text.Query
}

// Near holds the SLOP and INORDER constraints on the words of an And.
type Near struct {
	// Slop is the most other words that may lie between the matching ones. text.AnySlop sets no limit.
	Slop    int
	InOrder bool
}

// KNN asks for the K documents whose vectors are nearest to Vector.
type KNN struct {
	Field  *schema.Field
	Vector []float32
	K      int
	// EF is the number of candidates that a walk of the graph keeps. 0 means the field's EF_RUNTIME.
	EF int
	// As is the name of the distance in replies. It is never empty.
	As string
}

// Within asks for the documents whose vectors are at most Radius away from Vector.
type Within struct {
	Vector  []float32
	Radius  float32
	Epsilon float64
	// As is the name of the distance in replies, or empty if replies leave the distance out.
	As string
}

// Unweighted returns n without any Weighted nodes that wrap it.
func (n *Node) Unweighted() *Node {
	for n.Op == Weighted {
		n = n.Children[0]
	}
	return n
}

// Requires reports whether every document that matches n must also match part, which is a subtree of n.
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
