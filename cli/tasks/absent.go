package tasks

import (
	"context"
	"errors"
	"slices"

	"valkey/cli/remote"
	"valkey/cli/retry"
	"valkey/cli/sentinels"
)

// Reasons for leaving a node out of a task, worded to follow the node's name.
const (
	silent   = "does not answer"
	unlinked = "is not linked to the primary"
)

func (d *directory) leaveOut(n *remote.Node, why string) {
	d.absences[n] = why
	d.absent = append(d.absent, n)
}

// leaveOutSilent excludes from the task the replicas and sentinels that do not answer now, and the sentinels that are
// cut off from the majority. They stay excluded until the task ends, so that none can join halfway.
func (d *directory) leaveOutSilent(name string) error {
	f, err := d.locate(name)
	if err != nil {
		return err
	}
	for _, n := range slices.Concat(f.replicas, d.sentinels) {
		cutOff := func() bool { return n.Kind == "sentinel" && f.confirmed && !hasMajority(n, name) }
		if n != f.asked && !slices.Contains(d.absent, n) && (n.IsSilent() || cutOff()) {
			d.leaveOut(n, silent)
		}
	}
	return nil
}

// leaveOutUnlinked excludes from the task the replicas that answer, but stay without a link to their primary for
// briefTrouble. A replica that is waiting for a full sync is recovering, and is kept.
func leaveOutUnlinked(ctx context.Context, r *runner, f *fleet) {
	var cutOff []*remote.Node
	_ = r.wait.within(ctx, briefTrouble, func() (trouble error) { // The health check reports any other problem later.
		cutOff = nil
		if f.checkPrimary() != nil {
			return nil
		}
		for _, n := range f.replicas {
			err := f.checkReplica(n)
			if errors.Is(err, errUnlinked) && isCutOff(n) {
				cutOff = append(cutOff, n)
			}
			// Keep polling: a lagging replica may have just been cut off.
			if err != nil && !retry.IsBusy(err) {
				trouble = err
			}
		}
		return trouble
	})
	for _, n := range cutOff {
		r.dir.leaveOut(n, unlinked)
	}
}

// presentSentinels returns the sentinels that the task has not left out. Suspect ones come last, as each query to them
// may cost a timeout.
func (d *directory) presentSentinels() []*remote.Node {
	var answering, suspect []*remote.Node
	for _, s := range d.sentinels {
		switch {
		case slices.Contains(d.absent, s):
		case s.Suspect:
			suspect = append(suspect, s)
		default:
			answering = append(answering, s)
		}
	}
	return append(answering, suspect...)
}

// withoutAbsent drops the rows of servers that are left out.
func (d *directory) withoutAbsent(rows []sentinels.Row) []sentinels.Row {
	isAbsent := func(row sentinels.Row) bool { return slices.Contains(d.absent, d.servers[row.Addr()]) }
	return slices.DeleteFunc(rows, isAbsent)
}

// noteAbsent adds a note to p for each server that is left out. remedy says how such a server catches up.
func (d *directory) noteAbsent(p *plan, remedy string) {
	for _, n := range d.absent {
		if n.Kind == "server" {
			p.note("%s %s, and is left out: %s", n, d.absences[n], remedy)
		}
	}
}
