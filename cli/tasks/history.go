package tasks

import (
	"strconv"
	"strings"
	"time"

	"valkey/cli/remote"
)

// The kinds of restore that SETASIDE FORECAST knows.
const (
	byDump   = "DUMP"
	byWrites = "WRITES"
)

const historyWarning = "Some history may go for good. "

// doubtHistory names each server on which a restore of the given kind and size would cost history, and has the plan's
// question say so. Call it once the plan has its question.
func (p *plan) doubtHistory(servers []*remote.Node, kind string, bytes int64) {
	for _, n := range servers {
		// Valkey and releases up to 0.7.0 cannot tell. A server that does not answer is left to the health check.
		until, err := n.Repeatable("SETASIDE", "FORECAST", kind, strconv.FormatInt(bytes, 10))
		if err != nil || until.Int == 0 {
			continue
		}
		p.doubt("%s may lose its history up to %s, so that you could not go back to those times again: first copy its "+
			"AOF's folder, or make room (disk space, kept-max-bytes, aof-keep-replaced-seconds)", n,
			time.Unix(until.Int, 0).Format("2006-01-02 15:04:05 -07:00"))
		p.question = historyWarning + strings.TrimPrefix(p.question, historyWarning)
	}
}
