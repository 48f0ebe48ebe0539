package ledger

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// size is what a decision takes of a snapshot, at most.
func (d *Decision) size() int { return len(d.By) + len(d.What) + len(d.Detail) + decisionOverhead }

// remember adds a decision to a primary's history, which keeps the last of them.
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

// timesBytes is room for how often something happened, behind a decision's text.
const timesBytes = 24

// fold takes an attempt that ended like the one right before it into that one's entries, which then say how often. An
// outage without anybody to promote would fill a history with attempts otherwise. Level 1 keeps every attempt, so that
// its logs replay to the history that they showed.
func (l *Ledger) fold(name string, d Decision) bool {
	if l.level < 2 {
		return false
	}
	h := l.history[name]
	n := len(h) - 3 // a failover, its abort, a failover, and now its abort
	if n < 0 || h[n].What != "failover" || h[n+1].What != "abort" || h[n+2].What != "failover" {
		return false
	}
	before, times := attempts(h[n+1].Detail)
	d.Detail = d.Detail[:min(len(d.Detail), nameBytesMax-timesBytes)]
	if h[n].Detail != h[n+2].Detail || before != d.Detail {
		return false
	}
	d.Detail += fmt.Sprintf(" (%d times)", times+1)
	h = slices.Clone(h[:n+2]) // it may have been handed out
	l.historyBytes += d.size() - l.history[name][n+1].size() - l.history[name][n+2].size()
	h[n+1] = d
	l.history[name] = h
	return true
}

// attempts takes how often it happened from a decision's text.
func attempts(detail string) (text string, times int) {
	if text, rest, found := cutLast(detail, " ("); found {
		if count, ok := strings.CutSuffix(rest, " times)"); ok {
			if n, err := strconv.Atoi(count); err == nil && n > 1 {
				return text, n
			}
		}
	}
	return detail, 1
}

func cutLast(s, sep string) (before, after string, found bool) {
	if i := strings.LastIndex(s, sep); i >= 0 {
		return s[:i], s[i+len(sep):], true
	}
	return s, "", false
}

// dropped is a history without its first n decisions.
func (l *Ledger) dropped(h []Decision, n int) []Decision {
	for i := range n {
		l.historyBytes -= h[i].size()
	}
	return slices.Clone(h[n:])
}

// trim drops the oldest decisions of all primaries together, an eighth at a time: where there are very many primaries,
// their histories would make a snapshot that nobody can send. Only the agreed state counts, so all members do it alike.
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
