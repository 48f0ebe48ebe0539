package core

import (
	"errors"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

// writes is what is on its way to the disk. One write is under way at a time; what comes meanwhile goes together into
// the next, so that a slow disk makes larger writes and not a queue.
type writes struct {
	flying  []pending
	waiting []pending
	since   time.Duration // when the write under way began, or the last one ended
	took    time.Duration // by the last write, at most diskStuck
	urgent  bool          // something waits for what is waiting
	ticked  bool          // since the last take
}

// pending is one batch and what waits for it.
type pending struct {
	batch  Batch
	rn     *raft.RawNode // whose storage it is; nil for a batch of none
	after  []*pb.Message // raft's, to be delivered when the batch is durable
	done   func()        // ours, for the same moment
	commit bool          // only the commit index changes: nobody waits for it, so it waits for company, or for a tick
}

// put queues a batch.
func (w *writes) put(p pending) {
	if p.commit {
		if k := len(w.waiting); k > 0 && w.waiting[k-1].commit && w.waiting[k-1].rn == p.rn {
			w.waiting[k-1] = p
			return
		}
	} else {
		w.urgent = true
	}
	w.waiting = append(w.waiting, p)
}

// newest gives the last of raft's batches that is not durable yet and that answers must wait for, or nil.
func (w *writes) newest(rn *raft.RawNode) *pending {
	for _, list := range [][]pending{w.waiting, w.flying} {
		for i := len(list) - 1; i >= 0; i-- {
			if list[i].rn == rn && !list[i].commit {
				return &list[i]
			}
		}
	}
	return nil
}

// take begins the next write, if it is time. A commit index alone stays out of the way of the entries that may follow.
// A slow disk is tried again when idle, so that the status tells when it has recovered.
func (w *writes) take(n *Node) {
	if len(w.flying) > 0 {
		return
	}
	idle := n.now - w.since
	if len(w.waiting) == 0 && w.took > diskSlow && idle >= diskProbeEvery && !n.halted {
		w.put(pending{})
	}
	if due := w.urgent || w.ticked && idle >= 2*w.took; !due || len(w.waiting) == 0 {
		return
	}
	w.flying, w.waiting = w.waiting, nil
	w.since, w.urgent, w.ticked = n.now, false, false
	for _, p := range w.flying {
		n.effects.Write = append(n.effects.Write, p.batch)
	}
}

// age is how long the write under way has taken so far; 0 without one.
func (w *writes) age(now time.Duration) time.Duration {
	if len(w.flying) == 0 {
		return 0
	}
	return now - w.since
}

// health judges the disk by the write under way and the one before.
func (w *writes) health(now time.Duration) Disk {
	switch age := w.age(now); {
	case age > diskStuck:
		return DiskStuck
	case max(age, w.took) > diskSlow:
		return DiskSlow
	}
	return DiskOK
}

// written makes a write visible, once it is durable.
func (n *Node) written() {
	done := n.writes.flying
	if len(done) > 0 {
		n.writes.took = min(n.writes.age(n.now), diskStuck)
		if n.now-n.tick > stallMax || n.woke > n.writes.since {
			n.writes.took = 0 // it was the process that stood still
		}
	}
	n.writes.flying, n.writes.since = nil, n.now
	for _, p := range done {
		if p.rn != nil && p.rn == n.rn {
			if err := n.stored(p); err != nil {
				n.halt(err)
				continue
			}
		}
		if p.done != nil {
			p.done()
		}
	}
}

// stored shows raft what is durable, and then delivers what had to wait for that.
func (n *Node) stored(p pending) error {
	b := p.batch
	if b.Snapshot != nil {
		if err := n.mem.ApplySnapshot(b.Snapshot); err != nil && !errors.Is(err, raft.ErrSnapOutOfDate) {
			return err
		}
	}
	if b.Hard != nil {
		if err := n.mem.SetHardState(b.Hard); err != nil {
			return err
		}
	}
	if err := n.mem.Append(b.Entries); err != nil {
		return err
	}
	n.deliver(p.after)
	return nil
}

// deliver hands out answers of raft that rest on durable state only.
func (n *Node) deliver(answers []*pb.Message) {
	for _, m := range answers {
		if m.GetTo() == n.meta.Raft {
			n.leader.ballot.answered(m)
			_ = n.rn.Step(m)
		} else {
			n.sendRaft(m)
		}
	}
}
