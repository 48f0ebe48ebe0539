package main

import (
	"bytes"
	"fmt"
	"math"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"
)

// fts5Orders are the two ways to ask FTS5 for the best matches. The faster one counts.
var fts5Orders = []string{"rank", "bm25(texts)"}

// timeFTS5 returns the time of each of rankedQueries in SQLite, with the index in memory and merged into one segment.
// If sqlite3 is not installed, it prints a notice and returns nil.
func timeFTS5(texts []string) (timings []timing, err error) {
	path, err := exec.LookPath("sqlite3")
	if err != nil {
		fmt.Fprintf(os.Stderr, "SKIPPED: the comparison with FTS5 needs the program sqlite3: %v\n", err)
		return nil, nil
	}
	sqlite := exec.Command(path, "-batch", "-bail", "-init", os.DevNull, ":memory:")
	sqlite.Stdin, sqlite.Stderr = fts5Script(texts), os.Stderr
	out, err := sqlite.Output()
	if err != nil {
		return nil, fmt.Errorf("sqlite3: %w", err)
	}
	tops, runs := parseFTS5(string(out))
	if len(runs) != len(rankedQueries)*len(fts5Orders)*(1+rankedRuns) {
		return nil, fmt.Errorf("sqlite3 timed %d queries: %.200s", len(runs), out)
	}
	for _, q := range rankedQueries {
		best, scores := timing{math.MaxInt64, math.MaxInt64}, q.scores(texts, math.Log)
		for range fts5Orders {
			if err := checkTop(scores, tops[0]); err != nil {
				return nil, fmt.Errorf("FTS5: %w", err)
			}
			t := medianTiming(runs[1 : 1+rankedRuns])
			best = timing{min(best.elapsed, t.elapsed), min(best.cpu, t.cpu)}
			tops, runs = tops[1+rankedRuns:], runs[1+rankedRuns:]
		}
		timings = append(timings, best)
	}
	return timings, nil
}

func fts5Script(texts []string) *bytes.Buffer {
	script := bytes.NewBufferString("CREATE VIRTUAL TABLE texts USING fts5(body);\nBEGIN;\n")
	for doc, text := range texts {
		fmt.Fprintf(script, "INSERT INTO texts(rowid, body) VALUES(%d, '%s');\n", doc, text)
	}
	script.WriteString("COMMIT;\nINSERT INTO texts(texts) VALUES('optimize');\n.timer on\n")
	for _, q := range rankedQueries {
		for _, order := range fts5Orders {
			query := fmt.Sprintf("SELECT rowid FROM texts WHERE texts MATCH '%s' ORDER BY %s LIMIT %d;\n",
				strings.Join(commonWords[:], q.fts5), order, topCount)
			script.WriteString(strings.Repeat(query, 1+rankedRuns))
		}
	}
	return script
}

// parseFTS5 parses sqlite3's output: for each query, the row ids and then the line that .timer prints.
func parseFTS5(out string) (tops [][]int, runs []timing) {
	var top []int
	for line := range strings.Lines(out) {
		var elapsed, user, system float64
		if doc, err := strconv.Atoi(strings.TrimSpace(line)); err == nil {
			top = append(top, doc)
		} else if n, _ := fmt.Sscanf(line, "Run Time: real %f user %f sys %f", &elapsed, &user, &system); n == 3 {
			runs = append(runs, timing{time.Duration(elapsed * 1e9), time.Duration((user + system) * 1e9)})
			tops, top = append(tops, top), nil
		}
	}
	return tops, runs
}
