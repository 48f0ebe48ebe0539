package search

import (
	"cmp"
	"math"
	"slices"
	"strconv"

	"valkey/server/search"
	"valkey/server/search/schema"
)

// fusion says how FT.HYBRID combines its text ranking and its vector ranking. With reciprocal rank fusion, a row scores
// 1/(constant + its rank) in each ranking. With linear, it scores alpha × its relevance + beta × its similarity.
type fusion struct {
	linear                bool
	constant, alpha, beta float64
	// window is the number of rows taken from the top of each ranking.
	window int
}

var defaultFusion = fusion{constant: 60, alpha: 0.3, beta: 0.7, window: 20}

// take parses the arguments after COMBINE, and returns the name that YIELD_SCORE_AS gives the combined score, if any.
func (f *fusion) take(args *schema.Args) (name string, err error) {
	method, err := args.OneOf("RRF", "LINEAR")
	if err != nil {
		return "", err
	}
	names := []string{"WINDOW", "YIELD_SCORE_AS", "CONSTANT"}
	if f.linear = method == "LINEAR"; f.linear {
		names = append(names[:2], "ALPHA", "BETA")
	}
	values, err := takeSettings(args, names...)
	if window, given := values["WINDOW"]; given && err == nil {
		f.window, err = schema.Count(window)
	}
	for i, into := range []*float64{&f.constant, &f.alpha, &f.beta} {
		name := []string{"CONSTANT", "ALPHA", "BETA"}[i]
		if text, given := values[name]; given && err == nil {
			if *into, err = strconv.ParseFloat(text, 64); err != nil || !(*into >= 0) || math.IsInf(*into, 0) {
				err = errWeight(name)
			}
		}
	}
	return values["YIELD_SCORE_AS"], err
}

// fused is a row from one or both of the rankings, with its combined score.
type fused struct {
	*search.Row
	// relevance and similarity are the row's scores in the text and vector rankings.
	// Each is NaN if its ranking lacks the row.
	relevance, similarity float64
	score                 float64
}

// fuse merges the rows of both rankings, and returns them by descending combined score.
func (f *fusion) fuse(texts, vectors []search.Row, metric string) []fused {
	rows, places := make([]fused, 0, len(texts)+len(vectors)), map[string]int{}
	share := func(place int, weight, score float64) float64 {
		if f.linear {
			return weight * score
		}
		return 1 / (f.constant + float64(place+1))
	}
	for i := range texts {
		row := &texts[i]
		places[row.Key] = len(rows)
		rows = append(rows, fused{row, row.Relevance, math.NaN(), share(i, f.alpha, row.Relevance)})
	}
	for i := range vectors {
		at, both := places[vectors[i].Key]
		if !both {
			at, rows = len(rows), append(rows, fused{Row: &vectors[i], relevance: math.NaN()})
		}
		rows[at].similarity = similarity(metric, float64(vectors[i].Distances[0]))
		rows[at].score += share(i, f.beta, rows[at].similarity)
	}
	slices.SortStableFunc(rows, func(a, b fused) int { return cmp.Compare(b.score, a.score) })
	return rows
}

// similarity converts a distance to a score that is 1 for identical vectors and falls towards 0. With the metric IP,
// that holds only for vectors of length 1.
func similarity(metric string, distance float64) float64 {
	if metric == "L2" {
		return 1 / (1 + distance)
	}
	return 1 - distance/2
}
