package effects

// Rider is something outside the replication stream that must hold exactly if the pending effects do. They therefore
// form one transaction, even where they otherwise would not.
type Rider interface {
	// Stranded is called if the running command ends without an effect for the replicas. It may record one.
	Stranded()
	// Propagated is called once the effects, if any, are in the stream. They begin at or before the offset start.
	Propagated(start int64)
}

// SetRider attaches r to the next propagation of the pending effects; nil detaches it.
func (l *Log) SetRider(r Rider) { l.pending.rider = r }

func (l *Log) propagateWithRider() (bytes int) {
	p, start := &l.pending, l.history.Offset()
	rider := p.rider
	p.rider = nil
	if !p.reachesReplicas() {
		rider.Stranded()
	}
	bytes = l.Propagate(true)
	rider.Propagated(start)
	return bytes
}

func (p *Pending) reachesReplicas() bool {
	for i := range p.list {
		if p.list[i].to&ToReplicas != 0 {
			return true
		}
	}
	return p.spilled > 0
}
