package query

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"valkey/server/search/schema"
	"valkey/server/search/vector"
)

// yieldsMax is the most VECTOR_RANGE clauses of a query that may name their distance (YIELD_DISTANCE_AS). Each needs
// its own vector.Scratch.
const yieldsMax = 32

// knnWords holds the parts of a KNN clause as they were written. Each part except field may name a parameter.
type knnWords struct {
	k, field, blob string
	options        []attribute
}

// knnOptions maps each option of a KNN clause to the name of the equivalent attribute.
var knnOptions = map[string]string{
	"AS": "yield_distance_as", "EF_RUNTIME": "ef_runtime", "HYBRID_POLICY": "hybrid_policy", "BATCH_SIZE": "batch_size",
}

// knn parses a KNN clause and its attributes, after the "=>".
func (p *parser) knn() (*KNN, error) {
	clause := strings.Trim(p.rest(), blanks)
	p.at = len(p.source)
	if inner, behind, closed := strings.Cut(clause, "]"); closed && (&scanner{source: behind}).seesArrow() {
		clause, p.scanner = inner+"]", scanner{source: behind}
	}
	w, err := splitKNN(clause)
	if err != nil {
		return nil, errClause(clause, err)
	}
	knn := &KNN{Field: p.schema.Field(w.field), As: "__" + w.field + "_score", EF: -1}
	switch {
	case knn.Field == nil:
		return nil, ErrNoField(w.field)
	case knn.Field.Type != schema.Vector:
		return nil, errNoVector(w.field)
	}
	if err := p.fillKNN(knn, w); err != nil {
		return nil, errClauseValue(err)
	}
	if knn.EF >= 0 {
		err = schema.Positive("`EF_RUNTIME`", knn.EF, p.limits.EF)
	}
	knn.EF = max(knn.EF, 0)
	if knn.K == 0 && p.Redis {
		return knn, err
	}
	return knn, cmp.Or(err, schema.Positive("KNN parameter", knn.K, p.limits.K))
}

func splitKNN(clause string) (w knnWords, err error) {
	switch {
	case clause == "":
		return w, errNoClause
	case !strings.HasSuffix(clause, "]"):
		return w, errClauseEnd(clause[len(clause)-1:])
	case clause[0] != '[':
		return w, errClauseStart(clause[:1])
	}
	args := schema.Args{Words: strings.Fields(clause[1 : len(clause)-1])}
	if args.More() && !args.Take("KNN") {
		return w, errNoKNN(args.Words[0])
	}
	if len(args.Words) < len(errsShortClause) {
		return w, errsShortClause[len(args.Words)]
	}
	field, isField := strings.CutPrefix(args.Words[2], "@")
	if field == "" || !isField {
		return w, errVectorName(args.Words[2])
	}
	w.k = args.Words[1]
	w.field = unescape(field)
	w.blob = args.Words[3]
	for args.At = len(errsShortClause); args.More(); {
		option, _ := args.Next()
		a := attribute{name: knnOptions[strings.ToUpper(option)]}
		if a.name == "" {
			return w, errArgument(option)
		}
		if a.value, err = args.Next(); err != nil {
			return w, errNoValue(strings.ToUpper(option))
		}
		w.options = append(w.options, a)
	}
	return w, nil
}

func (p *parser) fillKNN(knn *KNN, w knnWords) (err error) {
	if w.k, err = p.value(w.k); err != nil {
		return err
	}
	if knn.K, err = schema.Count(w.k); err != nil {
		return err
	}
	for _, a := range w.options {
		if a.value, err = p.value(a.value); err != nil {
			return err
		}
		if _, err := knn.set(a); err != nil {
			return err
		}
	}
	list, err := p.attributes()
	if err != nil {
		return err
	}
	for _, a := range list {
		if err := a.check(knn.set(a)); err != nil {
			return err
		}
	}
	p.skipBlanks()
	if p.more() {
		return errArgument(p.rest())
	}
	knn.Vector, err = p.vector(knn.Field, w.blob)
	return err
}

// set applies a KNN option. hybrid_policy, batch_size and shard_k_ratio are validated but ignored: the index chooses
// its strategy by the filter's size, and every shard returns all of its neighbours.
func (knn *KNN) set(a attribute) (known bool, err error) {
	switch a.name {
	case "yield_distance_as":
		knn.As = cmp.Or(a.value, knn.As)
	case "ef_runtime":
		knn.EF, err = schema.Count(a.value)
	case "hybrid_policy":
		_, err = (&schema.Args{Words: []string{a.value}}).OneOf("ADHOC_BF", "BATCHES")
	case "batch_size":
		_, err = schema.Count(a.value)
	case "shard_k_ratio":
		_, err = schema.Amount(a.value, 1)
	default:
		return false, nil
	}
	return true, err
}

// vector decodes the query vector for field f from word, which usually names a parameter.
func (p *parser) vector(f *schema.Field, word string) ([]float32, error) {
	blob, err := p.value(word)
	if err != nil {
		return nil, err
	}
	element, _ := vector.ElementNamed(f.Vector.Element)
	if want := element.Bytes() * f.Vector.Dimensions; len(blob) != want {
		return nil, errBlobSize(len(blob), want)
	}
	v, err := element.Decode(nil, []byte(blob))
	if slices.ContainsFunc(v, func(x float32) bool { return x-x != 0 }) {
		return nil, errNotFinite
	}
	return v, err
}

// vectorRange builds a VectorRange node from three words: "VECTOR_RANGE", a radius and a vector.
func (p *parser) vectorRange(f *schema.Field, words []string) (*Node, error) {
	if len(words) != 3 || !strings.EqualFold(words[0], "VECTOR_RANGE") {
		return nil, errVectorRange
	}
	radius, err := p.number(words[1])
	if err != nil {
		return nil, err
	}
	if radius < 0 && f.Vector.Metric != "IP" { // Only the inner product metric has negative distances.
		return nil, errNegativeRadius
	}
	within := &Within{Radius: float32(min(radius, math.MaxFloat32)), Epsilon: f.Vector.Epsilon}
	if within.Vector, err = p.vector(f, words[2]); err != nil {
		return nil, err
	}
	p.query.ranges++
	return &Node{Op: VectorRange, Field: f, Within: within}, p.count(1)
}

func (p *parser) setWithin(n *Node, a attribute) (known bool, err error) {
	switch a.name {
	case "yield_distance_as":
		if !slices.Contains(p.query.Yields, n) {
			p.query.Yields = append(p.query.Yields, n)
		}
		n.Within.As = a.value
		if len(p.query.Yields) > yieldsMax {
			err = errTooManyYields(yieldsMax)
		}
	case "epsilon":
		n.Within.Epsilon, err = schema.Amount(a.value, math.MaxFloat32)
	default:
		return false, nil
	}
	return true, err
}
