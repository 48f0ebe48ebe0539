package frontsim

import (
	"fmt"
	"time"
)

// killMachine cuts the power. A load balancer may tell the clients of its front port.
func killMachine(w *world) func(time.Duration) {
	m, isBalanced := w.drawMachine(), w.Chance(2)
	return func(length time.Duration) {
		length += 2 * time.Second // The sentinels have replaced a primary by the time that it is back.
		if !m.isUp || !m.mayTrouble(length) {
			return
		}
		m.die()
		for _, c := range w.clients {
			switch {
			case c.current == nil:
			case c.machine == m:
				c.current.leave()
			case c.current.port.machine == m && isBalanced:
				w.After(w.Between(time.Second, 5*time.Second), c.current.leave)
			}
		}
		w.begin(length, fmt.Sprint(m, " is dead"), m.boot)
	}
}

func crashPrimary(w *world) func(time.Duration) {
	shard := shardOf(pick(w, w.ports))
	return func(length time.Duration) {
		length += 2 * time.Second
		s := shard.primary
		if shard.mayTrouble(length) {
			s.kill()
			w.begin(length, fmt.Sprint(s, " has crashed"), s.start)
		}
	}
}

func switchOver(w *world) func(time.Duration) {
	shard := shardOf(pick(w, w.ports))
	return func(time.Duration) {
		if shard.mayTrouble(0) {
			w.Logf("fault: a planned failover of %v", shard)
			shard.primary.handOver()
			shard.promote(shard.pickReplica())
		}
	}
}

func restartPort(w *world) func(time.Duration) {
	p := pick(w, w.ports)
	return func(length time.Duration) { w.restart(p, length/10) }
}

func (w *world) restart(p *frontPort, length time.Duration) {
	p.kill()
	w.begin(length, fmt.Sprint(p.process, " is stopped"), p.start)
}

func stallPort(w *world) func(time.Duration) {
	p := pick(w, w.ports)
	return func(length time.Duration) {
		if r := p.process; r.Alive() {
			r.Stop()
			w.begin(length/2, fmt.Sprint(r, " stalls"), r.Resume)
		}
	}
}

// refuseCertificate lets a front port's certificate expire, or has the servers trust another authority. The remedy is a
// new certificate.
func refuseCertificate(w *world) func(time.Duration) {
	p, expires := pick(w, w.ports), w.Chance(2)
	return func(length time.Duration) {
		if !w.shape.usesTLS || p.isRefused() {
			return
		}
		p.refusedUntil = w.Now + length
		what := "is not trusted"
		if expires {
			p.expiredUntil, what = p.refusedUntil, "has expired"
		}
		w.begin(length, fmt.Sprintf("the certificate of %v %s", p.process, what), func() {
			for _, r := range p.process.ports {
				r.post(r.pool.RetireLinks)
			}
		})
	}
}
