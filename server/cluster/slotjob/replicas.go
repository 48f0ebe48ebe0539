package slotjob

import (
	"slices"

	"valkey/internal/clock"
	"valkey/server/cluster/topology"
)

// withheld is a CLUSTER SYNCSLOTS subcommand whose sending is delayed. The migration's target delays its requests until
// its replicas have all that it has received: the source drops the keys right after the transfer, so they must survive
// a loss of the target. In a strict cluster, both ends instead wait for their in-sync set to fsync a slot map change.
type withheld struct {
	// word is the CLUSTER SYNCSLOTS subcommand whose sending is delayed, or empty if there is none.
	word   Word
	offset int64
	// untilMs is when the job fails if the subcommand in word has still not been sent.
	untilMs clock.Instant
}

func (js *Jobs) withhold(j *Job, w Word, forMs int64) {
	j.withheld = withheld{w, js.now.Offset, js.now.Ms.AddMs(forMs)}
	js.release(j)
	if j.withheld.word != "" {
		js.act(Action{Verb: AskReplicas, Job: j})
	}
}

// Withholds reports whether a job is delaying a CLUSTER SYNCSLOTS subcommand until this node's replicas catch up. If
// so, Release must be called after each acknowledgement.
func (js *Jobs) Withholds() bool {
	return slices.ContainsFunc(js.running, func(j *Job) bool { return j.withheld.word != "" })
}

// Release sends the delayed CLUSTER SYNCSLOTS subcommands whose wait for the replicas is over, and fails the jobs that
// have waited too long.
func (js *Jobs) Release(now Now) []Action {
	js.now = now
	for _, j := range slices.Clone(js.running) {
		js.release(j)
	}
	return js.take()
}

func (js *Jobs) release(j *Job) {
	w := j.withheld
	if w.word == "" {
		return
	}
	if js.now.Shard != nil {
		js.releaseInShard(j)
		return
	}
	switch lagging, expired := js.now.lacking(w.offset), js.now.Ms >= w.untilMs; {
	case lagging == nil && !js.now.Yielding:
		j.withheld = withheld{}
		js.send(j, w.word)
	case expired && lagging != nil:
		js.fail(j, whyNotReplicated(lagging.ID))
	case expired:
		js.fail(j, whyYielding)
	}
}

// lacking returns a replica that has yet to acknowledge offset, or nil if enough have. Enough means every replica that
// could be elected, and at least one if this primary has any.
func (now *Now) lacking(offset int64) *topology.Node {
	acked := map[string]int{}
	for _, a := range now.Acks {
		if a.Offset >= offset {
			acked[a.ID]++
		}
	}
	replicas, copies := now.View.Myself.Replicas, 0
	for _, r := range replicas {
		switch {
		case acked[r.ID] > 0:
			copies++
		case !r.CouldSucceed():
		case acked[""] > 0:
			acked[""]--
			copies++
		default:
			return r
		}
	}
	if copies == 0 && len(replicas) > 0 {
		return replicas[0]
	}
	return nil
}
