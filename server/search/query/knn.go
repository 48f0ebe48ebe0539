package query

import (
	"cmp"
	"strings"

	"valkey/server/search/schema"
	"valkey/server/search/vector"
)

// knnWords are the parts of a vector clause as they were written; each but the field may name a parameter.
type knnWords struct{ k, field, blob, ef, as string }

// knn reads a vector clause.
func (p *parser) knn(clause string) (*KNN, error) {
	w, err := splitKNN(clause)
	if err != nil {
		return nil, errClause(clause, err)
	}
	knn := &KNN{Field: p.schema.Field(w.field)}
	switch {
	case knn.Field == nil:
		return nil, ErrNoField(w.field)
	case knn.Field.Type != schema.Vector:
		return nil, errNoVector(w.field)
	}
	if err := p.fillKNN(knn, w); err != nil {
		return nil, errClauseValue(err)
	}
	if w.ef != "" {
		err = schema.Positive("`EF_RUNTIME`", knn.EF, p.limits.EF)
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
	w.k, w.field, w.blob = args.Words[1], strings.TrimPrefix(args.Words[2], "@"), args.Words[3]
	if w.field == "" || w.field == args.Words[2] {
		return w, errVectorName(args.Words[2])
	}
	for args.At = len(errsShortClause); args.More(); {
		option, _ := args.Next()
		switch strings.ToUpper(option) {
		case "EF_RUNTIME":
			w.ef, err = args.Next()
		case "AS":
			w.as, err = args.Next()
		default:
			return w, errArgument(option)
		}
		if err != nil {
			return w, errNoValue(strings.ToUpper(option))
		}
	}
	return w, nil
}

func (p *parser) fillKNN(knn *KNN, w knnWords) (err error) {
	for _, word := range []*string{&w.k, &w.blob, &w.ef, &w.as} {
		if *word, err = p.value(*word); err != nil {
			return err
		}
	}
	knn.As = cmp.Or(w.as, "__"+w.field+"_score")
	if knn.K, err = schema.Count(w.k); err != nil {
		return err
	}
	if knn.EF, err = schema.Count(cmp.Or(w.ef, "0")); err != nil {
		return err
	}
	if want := 4 * knn.Field.Vector.Dimensions; len(w.blob) != want {
		return errBlobSize(len(w.blob), want)
	}
	if knn.Vector, err = vector.Decode(nil, []byte(w.blob)); err != nil {
		return err
	}
	for _, v := range knn.Vector {
		if v-v != 0 {
			return errNotFinite
		}
	}
	return nil
}
