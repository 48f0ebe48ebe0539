package query

import (
	"cmp"
	"fmt"
	"math/bits"
	"strings"

	"valkey/server/search/schema"
	"valkey/server/search/text"
)

// Explain returns the tree of a query as lines of text, in the layout of RediSearch.
func (q *Query) Explain(s *schema.Schema) string {
	x := explainer{schema: s}
	switch {
	case q.KNN == nil:
		x.node(cmp.Or(q.Filter, &Node{Op: All}))
	case q.Filter == nil:
		x.line("VECTOR {%s}", describeKNN(q.KNN))
	default:
		x.block("VECTOR {", fmt.Sprintf("} => {%s}", describeKNN(q.KNN)), func() { x.node(q.Filter) })
	}
	return x.String()
}

func describeKNN(knn *KNN) string {
	return fmt.Sprintf("K=%d nearest vectors in @%s, yields distance as `%s`", knn.K, knn.Field.Alias, knn.As)
}

// indentMax keeps the text of a deep query from growing with the square of its depth.
const indentMax = 64

type explainer struct {
	strings.Builder
	schema *schema.Schema
	depth  int
}

func (x *explainer) line(format string, args ...any) {
	x.WriteString(strings.Repeat("  ", min(x.depth, indentMax)) + fmt.Sprintf(format, args...) + "\n")
}

func (x *explainer) block(head, foot string, body func()) {
	x.line("%s", head)
	x.depth++
	body()
	x.depth--
	x.line("%s", foot)
}

func (x *explainer) node(n *Node) {
	children := func() {
		for _, child := range n.Children {
			x.node(child)
		}
	}
	switch n.Op {
	case And:
		x.block("INTERSECT {", "}"+describeNear(n.Near), children)
	case Or:
		x.block("UNION {", "}", children)
	case Not:
		x.block("NOT{", "}", children)
	case Optional:
		x.block("OPTIONAL{", "}", children)
	case Weighted:
		x.block("{", fmt.Sprintf("} => { $weight: %v; }", n.Weight), children)
	case Text:
		x.words(n.Text)
	case Tags:
		x.block("TAG:@"+n.Field.Alias+" {", "}", func() { x.tags(n) })
	case All:
		x.line("<WILDCARD>")
	case None:
		x.line("<empty>")
	case Missing:
		x.line("ISMISSING{%s}", n.Field.Alias)
	case Empty:
		x.line(`@%s:""`, n.Field.Alias)
	case Range:
		r := n.Range
		x.line("NUMERIC {%f %s @%s %s %f}", r.Min, below(r.MinExcluded), n.Field.Alias, below(r.MaxExcluded), r.Max)
	case Geo:
		x.line("GEO %s:{%f,%f --> %f m}", n.Field.Alias, n.Circle.Center.Lon, n.Circle.Center.Lat, n.Circle.Metres)
	case VectorRange:
		x.line("VECTOR {Vectors that are within %v distance radius in @%s}", n.Within.Radius, n.Field.Alias)
	}
}

func below(strictly bool) string {
	if strictly {
		return "<"
	}
	return "<="
}

func describeNear(near *Near) string {
	if near == nil {
		return ""
	}
	return fmt.Sprintf(" => { $slop: %d; $inorder: %t; }", near.Slop, near.InOrder)
}

func (x *explainer) tags(n *Node) {
	for _, p := range n.Tags {
		switch {
		case p.Wildcard:
			x.line("WILDCARD{%s}", p.Text)
		case p.Prefix:
			x.line("PREFIX{%s*}", p.Text)
		default:
			x.line("%s", cmp.Or(p.Text, `""`))
		}
	}
}

func (x *explainer) words(q *text.Query) {
	in := x.fields(q.Fields)
	switch q.Op {
	case text.Term:
		if q.Exact {
			x.line("%s%s", in, q.Word)
			return
		}
		x.block(in+"UNION {", "}", func() {
			x.line("%s%s", in, q.Word)
			x.line("%s+%s(expanded)", in, cmp.Or(q.Language, text.Language(x.schema.Language)).Stem(q.Word))
		})
	case text.Prefix:
		x.line("%sPREFIX{%s*}", in, q.Word)
	case text.Suffix:
		x.line("%sSUFFIX{*%s}", in, q.Word)
	case text.Fuzzy:
		x.line("%sFUZZY{%s}", in, q.Word)
	case text.Wildcard:
		x.line("%sWILDCARD{%s}", in, q.Word)
	case text.And, text.Or, text.Docs:
		head := "INTERSECT {"
		if q.Near {
			head = "EXACT {"
		}
		x.block(in+head, "}", func() {
			for _, child := range q.Children {
				x.words(child)
			}
		})
	}
}

// fields returns the "@a|b:" prefix for the TEXT fields in mask, or "" if mask has all of them.
func (x *explainer) fields(mask uint64) string {
	var aliases []string
	texts := 0
	for _, f := range x.schema.Fields {
		if f.Type != schema.Text {
			continue
		}
		texts++
		if mask>>f.TextNumber&1 != 0 {
			aliases = append(aliases, f.Alias)
		}
	}
	if bits.OnesCount64(mask) == texts {
		return ""
	}
	return "@" + strings.Join(aliases, "|") + ":"
}
