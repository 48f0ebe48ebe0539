package ledger

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// size returns an upper bound on the bytes that d takes in a snapshot.
func (d *Decision) size() int { return len(d.By) + len(d.What) + len(d.Detail) + decisionOverhead }

// remember appends d to the decision history of the named primary, and drops the oldest decisions beyond the limits.
func (l *Ledger) remember(name string, d Decision) {
	h := append(l.history[name], d)
	l.historyBytes += d.size()
	if len(h) > historyMax {
		h = l.dropped(h, len(h)-historyMax)
	}
	l.history[name] = h
	if l.historyBytes > l.historyLimit {
		l.trim()
	}
}

// timesBytes is the space reserved at the end of a decision's Detail for the suffix " (n times)".
const timesBytes = 24

// fold merges the failover attempt that the abort d ends into the previous attempt, if both have the same texts, and
// reports whether it did. The merged abort ends in " (n times)". Without merging, an outage with no replica to promote
// would fill the history. A ledger at format level 1 keeps every attempt, so that replaying old logs gives the same
// history.
func (l *Ledger) fold(name string, d Decision) bool {
	if l.level < 2 {
		return false
	}
	h := l.history[name]
	// The history must end with a failover, its abort, and the failover that d aborts.
	n := len(h) - 3
	if n < 0 || h[n].What != "failover" || h[n+1].What != "abort" || h[n+2].What != "failover" {
		return false
	}
	before, times := attempts(h[n+1].Detail)
	d.Detail = d.Detail[:min(len(d.Detail), nameBytesMax-timesBytes)]
	if h[n].Detail != h[n+2].Detail || before != d.Detail {
		return false
	}
	d.Detail += fmt.Sprintf(" (%d times)", times+1)
	// The slice is cloned, since a caller may still hold the old one.
	h = slices.Clone(h[:n+2])
	l.historyBytes += d.size() - l.history[name][n+1].size() - l.history[name][n+2].size()
	h[n+1] = d
	l.history[name] = h
	return true
}

// attempts splits the suffix " (n times)" off a decision's detail. Without the suffix, times is 1.
func attempts(detail string) (text string, times int) {
	if text, rest, found := strings.CutLast(detail, " ("); found {
		if count, ok := strings.CutSuffix(rest, " times)"); ok {
			if n, err := strconv.Atoi(count); err == nil && n > 1 {
				return text, n
			}
		}
	}
	return detail, 1
}

// forgetDecision removes from a primary's history the decision of a kind of which it keeps only the latest.
func (l *Ledger) forgetDecision(name, what string) {
	h := l.history[name]
	if i := slices.IndexFunc(h, func(d Decision) bool { return d.What == what }); i >= 0 {
		l.historyBytes -= h[i].size()
		l.history[name] = slices.Delete(h, i, i+1)
	}
}

// dropped returns h without its first n decisions, and subtracts their size from historyBytes. The decisions of
// [Members], [Archives] and [Ports] records stay.
func (l *Ledger) dropped(h []Decision, n int) (rest []Decision) {
	for _, d := range h[:n] {
		if isAboutShard(d) || isAboutArchives(d) || isAboutPorts(d) {
			rest = append(rest, d)
		} else {
			l.historyBytes -= d.size()
		}
	}
	return append(rest, h[n:]...)
}

// trim drops the oldest decisions across all primaries until an eighth of historyLimit is free. With very many
// primaries, their histories would otherwise make a snapshot too large to send. It depends only on agreed state, so all
// members drop the same decisions.
func (l *Ledger) trim() {
	type old struct {
		index uint64
		size  int
	}
	var all []old
	for _, h := range l.history {
		for i := range h {
			all = append(all, old{h[i].Index, h[i].size()})
		}
	}
	slices.SortFunc(all, func(a, b old) int { return cmp.Compare(a.index, b.index) })
	last := uint64(0)
	for left := l.historyBytes; left > l.historyLimit-l.historyLimit/8; all = all[1:] {
		left -= all[0].size
		last = all[0].index
	}
	for name, h := range l.history {
		n := slices.IndexFunc(h, func(d Decision) bool { return d.Index > last })
		if n < 0 {
			n = len(h)
		}
		if n > 0 {
			l.history[name] = l.dropped(h, n)
		}
	}
}
