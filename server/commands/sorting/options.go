package sorting

import (
	"valkey/frontend/command"
	"valkey/internal/slot"
	"valkey/server/cluster/routing"
	"valkey/server/commands/args"
	"valkey/server/engine"
)

// options holds the options of SORT.
type options struct {
	// total makes the order total: equal weights are ordered by the elements themselves, because a set's iteration order
	// differs between servers.
	total bool
	// by is the BY pattern. If it is empty, the elements are their own weights.
	by  pattern
	get []pattern
	// unsorted is set by a BY pattern without a *, which turns sorting off.
	unsorted bool
	alpha    bool
	desc     bool
	// first is the offset of LIMIT.
	first int64
	// count is the count of LIMIT; a negative count means all.
	count int64
	// store is the index of the argument that names the STORE destination, or 0.
	store int
}

func (o *options) parse(c *engine.Call, readOnly bool) (err error) {
	o.count = -1
	for i := 2; i < len(c.Argv); i++ {
		left := len(c.Argv) - i - 1
		switch {
		case c.Is(i, "asc"):
			o.desc = false
		case c.Is(i, "desc"):
			o.desc = true
		case c.Is(i, "alpha"):
			o.alpha = true
		case c.Is(i, "limit") && left >= 2:
			if o.first, err = c.Int(i + 1); err != nil {
				return err
			}
			if o.count, err = c.Int(i + 2); err != nil {
				return err
			}
			i += 2
		case !readOnly && c.Is(i, "store") && left >= 1:
			i++
			o.store = i
		case c.Is(i, "by") && left >= 1:
			i++
			o.by = parsePattern(c.Argv[i])
			if !o.by.varies {
				o.unsorted = true
			} else if leavesSlot(c, c.Argv[i]) {
				return errBySlot
			} else if !c.MayReadAnyKey() {
				return errBy
			}
		case c.Is(i, "get") && left >= 1:
			i++
			if string(c.Argv[i]) != "#" && leavesSlot(c, c.Argv[i]) {
				return errGetSlot
			}
			if !c.MayReadAnyKey() {
				return errGet
			}
			o.get = append(o.get, parsePattern(c.Argv[i]))
		default:
			return engine.ErrSyntax
		}
	}
	return nil
}

// leavesSlot reports whether, in a cluster, pattern may name keys outside the slot of the key being sorted.
func leavesSlot(c *engine.Call, pattern []byte) bool {
	if !c.Config.ClusterEnabled {
		return false
	}
	n, ok := args.PatternSlot(pattern)
	return (!ok || n != slot.Of(c.Argv[1])) && routing.Unavailable(c)
}

// window returns the range [from, to) that LIMIT selects from n elements.
func (o *options) window(n int) (from, to int) {
	from = int(min(max(o.first, 0), int64(n)))
	if o.count < 0 {
		return from, n
	}
	return from, from + int(min(o.count, int64(n-from)))
}

// sortKeys returns the source key and the STORE destination. If STORE is repeated, the last destination wins.
func sortKeys(argv [][]byte, dst []command.KeyRef) ([]command.KeyRef, error) {
	dst = append(dst, command.KeyRef{Index: 1, Flags: command.RO | command.Access})
	to := 0
	for i := 2; i < len(argv); i++ {
		switch {
		case command.IsToken(argv[i], "LIMIT"):
			i += 2
		case command.IsToken(argv[i], "GET"), command.IsToken(argv[i], "BY"):
			i++
		case command.IsToken(argv[i], "STORE") && i+1 < len(argv):
			i++ // Skip the destination, whose name may look like an option.
			to = i
		}
	}
	if to > 0 {
		dst = append(dst, command.KeyRef{Index: to, Flags: command.OW | command.Update})
	}
	return dst, nil
}
