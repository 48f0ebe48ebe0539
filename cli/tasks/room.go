package tasks

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"valkey/cli/remote"
	"valkey/cli/report"
)

// The subcommands of LOADRDB that report free disk space.
const (
	// spaceForData reports noLimit on a server that would write no data file. spaceForAny reports the free space
	// regardless.
	spaceForData = "DISK"
	spaceForAny  = "SPACE"
)

// noLimit is the free space reported by a server that writes no data files.
const noLimit = -1

// need returns how many bytes server is going to write, given its free space. It may return a cheap overestimate, as
// long as that does not exceed free.
type need func(server *remote.Node, free int64) int64

// shortDisks returns a line for each server whose free disk space is less than it needs, so that the operator can fix
// all at once. The other servers get a "Checked:" line in the plan. step is spaceForData or spaceForAny.
func shortDisks(r *runner, servers []*remote.Node, step string, needs need) (lines string, err error) {
	var untold []*remote.Node
	for _, n := range servers {
		free, err := n.Repeatable("LOADRDB", step)
		switch {
		case remote.Refusal(err) != "": // Valkey and releases up to 0.5.0 lack these subcommands.
			untold = append(untold, n)
			continue
		case err != nil:
			return "", err
		case free.Int == noLimit:
			continue
		}
		needed := needs(n, free.Int)
		if free.Int < needed {
			lines += "\n  " + describeRoom(n.String(), free.Int, needed)
		} else {
			r.ui.Checked("%s", describeRoom(n.String(), free.Int, needed))
		}
	}
	if len(untold) > 0 {
		r.ui.Caveat("the free disk space of %s could not be checked", remote.Addresses(untold))
	}
	return lines, nil
}

func describeRoom(place string, free, needed int64) string {
	return fmt.Sprintf("%s has %s free on its disk, and needs about %s", place, report.Size(free), report.Size(needed))
}

// byteCounter is a writer that only counts.
type byteCounter int64

func (c *byteCounter) Write(b []byte) (int, error) {
	*c += byteCounter(len(b))
	return len(b), nil
}

// dumpSize returns a function that estimates the disk space for one dump of f's data. It uses used_memory as an upper
// bound, which usually fits the free space. A dump is often much smaller, so if the bound does not fit, it fetches a
// dump to measure its size.
func dumpSize(ctx context.Context, r *runner, f *fleet) need {
	source := f.primary
	if i := slices.IndexFunc(f.replicas, isLinked); i >= 0 {
		source = f.replicas[i]
	}
	bound := source.Info.Int("used_memory")
	measure := sync.OnceValue(func() int64 {
		var count byteCounter
		if r.files.Fetch(ctx, source, &count) != nil {
			return source.Info.Int("used_memory_dataset")
		}
		return int64(count)
	})
	return func(_ *remote.Node, free int64) int64 {
		if free >= bound || free == 0 {
			return bound
		}
		return measure()
	}
}

func isLinked(replica *remote.Node) bool { return replica.Info["master_link_status"] == "up" }

// noteSetAside returns a note naming the servers that have set-aside data from earlier histories, or "". Such data
// takes disk space, and survives a restore.
func noteSetAside(servers []*remote.Node) string {
	keepers := slices.DeleteFunc(slices.Clone(servers), func(n *remote.Node) bool {
		return n.Info.Int("set_aside_items") == 0
	})
	if len(keepers) == 0 {
		return ""
	}
	return "data that was set aside stays on " + remote.Addresses(keepers) + ": see set-aside list"
}
