package core

import "slices"

// Log describes a replaced AOF.
type Log struct {
	// Base is the size of its base, and Writes that of all its other files.
	Base, Writes int64
	Increments   int
	// Restored is true if a restore has replaced it.
	Restored bool
	// Joinable is true if it continues the Log before it, and so can do without its base.
	Joinable bool
}

// Plan names, by their indexes, the logs to delete, and then those to join to their predecessors, in ascending order.
type Plan struct{ Drop, Join []int }

// Shrink plans how logs, the oldest first, come to fit into budget. It drops bases if that is enough. Otherwise whole
// logs go until it is: the oldest first, but those that a restore has replaced last.
func Shrink(logs []Log, budget int64) (p Plan) {
	left := make([]numberedLog, len(logs))
	for i, l := range logs {
		left[i] = numberedLog{l, i}
	}
	for len(left) > 0 {
		if joins, fits := joinsFor(slices.Clone(left), budget); fits {
			p.Join = joins
			break
		}
		i := max(slices.IndexFunc(left, func(l numberedLog) bool { return !l.Restored }), 0)
		p.Drop = append(p.Drop, left[i].index)
		left = slices.Delete(left, i, i+1)
		if i < len(left) {
			left[i].Joinable = false
		}
	}
	return p
}

type numberedLog struct {
	Log
	index int
}

// joinsFor joins logs until they fit into budget. It begins with the shortest, since a joined log can only go whole.
func joinsFor(logs []numberedLog, budget int64) (joins []int, fits bool) {
	excess, savable := -budget, int64(0)
	for _, l := range logs {
		excess += l.Base + l.Writes
		if l.Joinable {
			savable += l.Base
		}
	}
	if excess > savable {
		return nil, false
	}
	for excess > 0 {
		best := 0
		writes := func(i int) int64 { return logs[i-1].Writes + logs[i].Writes }
		for i := 1; i < len(logs); i++ {
			if isWorthJoining(logs[i-1].Log, logs[i].Log, budget) && (best == 0 || writes(i) < writes(best)) {
				best = i
			}
		}
		if best == 0 {
			return nil, false
		}
		joins = append(joins, logs[best].index)
		excess -= logs[best].Base
		logs[best-1].Writes += logs[best].Writes
		logs[best-1].Increments += logs[best].Increments
		logs = slices.Delete(logs, best, best+1)
	}
	slices.Sort(joins)
	return joins, true
}

// isWorthJoining reports whether a join never leaves less history than keeping every base would, if writes go on at
// this rate. A joined log can only go whole, so it must fit until that many increments have followed it. Without this
// limit, steady writes would end in one log, and its deletion leave no history.
func isWorthJoining(earlier, later Log, budget int64) bool {
	if !later.Joinable || later.Base == 0 {
		return false
	}
	writes, joined := earlier.Writes+later.Writes, int64(max(earlier.Increments+later.Increments, 1))
	increment := writes / joined
	following := max(budget/(later.Base+increment)-1, 0)
	laterBases := (following + joined - 1) / joined
	return earlier.Base+writes+following*increment+laterBases*later.Base <= budget
}

// SparingRestored keeps the logs that restores have replaced out of joins. Nothing tells how much more a full disk will
// need, and such a log must not have to go for the size of its predecessors.
func SparingRestored(logs []Log) []Log {
	logs = slices.Clone(logs)
	for i, l := range logs {
		logs[i].Joinable = l.Joinable && !l.Restored
	}
	return logs
}
