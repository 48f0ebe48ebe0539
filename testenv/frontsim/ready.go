package frontsim

// This file judges clause 7: /ready fails while new clients cannot be served, and only then.

// judgeReadiness is called with an answer to /ready, which is the cause of its failure or "".
func (w *world) judgeReadiness(r *servicePort, cause string) {
	s := &r.standing
	// A client that came when the trouble began is turned away by now.
	unwelcome := min(s.unwelcome.heldFor(w.Now), s.stalled.freeFor(w.Now), w.Now-s.replacedAt)
	if unwelcome > w.shape.wait() {
		w.count(mustFail)
		if cause == "" {
			w.fail(readyMeansReady, "%v is ready, although it has been unable to serve a new client for %v", r, unwelcome)
		}
	}
	if min(s.troubled.freeFor(w.Now), w.Now-s.shard.fullAt) > recoveryMax {
		if s.wayless.holds() {
			w.count(mustPass)
		}
		if cause != "" {
			w.fail(readyMeansReady, "%v has no trouble of its own, and is not ready: %s", r, cause)
		}
	}
}
