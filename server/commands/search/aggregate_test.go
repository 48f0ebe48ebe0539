package search_test

import (
	"strings"
	"testing"

	"valkey/server/commands/families"
	"valkey/server/engine/enginetest"
)

func TestAggregate(t *testing.T) {
	s := enginetest.NewModules(t, families.AllModules(), families.All()...)
	for _, step := range [][2]string{
		{"FT.CREATE h PREFIX 1 h: SCHEMA n NUMERIC t TAG v VECTOR FLAT 6 DIM 1 TYPE FLOAT32 DISTANCE_METRIC L2", "OK"},
		{"HSET h:1 n 1.0 t x v \x00\x00\x00\x40", "(integer) 3"},
		{"HSET h:2 n 2 t y v \x00\x00\x80\x3f", "(integer) 3"},
		{"HSET h:3 n 4 t x other o", "(integer) 3"},
		{"FT.AGGREGATE h @t:{y}", "[(integer) 1, []]"},
		{"FT.AGGREGATE h @n:[3\t9] LOAD *", `[(integer) 1, [n, "4", t, "x", other, "o"]]`},
		{
			"FT.AGGREGATE h * GROUPBY 1 @t REDUCE SUM 1 @n AS sum REDUCE TOLIST 1 @n AS all SORTBY 2 @sum DESC",
			`[(integer) 2, [t, "x", sum, "5", all, ["1", "4"]], [t, "y", sum, "2", all, ["2"]]]`,
		},
		{
			"FT.AGGREGATE h * FILTER @n>$least APPLY lower(@n) AS x PARAMS 2 least 3 LOAD 1 @__key",
			`[(integer) 1, [__key, "h:3", n, "4", x, (nil)]]`,
		},
		{
			"FT.AGGREGATE h *=>[KNN\t2\t@v\t$q] PARAMS 2 q \x00\x00\x00\x00 LIMIT 1 5 APPLY sqrt(@__v_score) AS d",
			`[(integer) 1, [__v_score, "4", d, "2"]]`,
		},
		{"FT.AGGREGATE h * WITHSCHEMA", "(error) Unexpected argument `WITHSCHEMA`"},
		{"FT.CREATE j ON JSON SCHEMA $.a.n AS n NUMERIC", "OK"},
		{`JSON.SET j:1 $ {"a":{"n":3},"s":"text"}`, "OK"},
		{"FT.AGGREGATE j * LOAD 4 @n $.s AS s APPLY @n*2 AS m", `[(integer) 1, [$.a.n, "3", s, "text", m, "6"]]`},
	} {
		if got := s.Do(strings.Split(step[0], " ")...); got != step[1] {
			t.Errorf("%s:\n got %s\nwant %s", step[0], got, step[1])
		}
	}
}
