package frontsim

import (
	"errors"
	"strings"
	"time"

	"valkey/frontport/core"
	"valkey/frontport/core/paths"
)

// This file is the shell around the real paths.Table.

// refreshMax is how long /ready waits for a probe.
const refreshMax = 300 * time.Millisecond

// followScene is due after each change of what the sentinels say, and a few times a second.
func (r *servicePort) followScene() {
	contact, fleet := r.tracker.Contact(r.w.Now), r.tracker.Fleet()
	scene := paths.Scene{
		Primary: r.chosen, Servers: fleet.Servers, UsesTLS: r.w.shape.usesTLS,
		CanAsk: fleet.Group != "" || r.keepsSessions, IsStranded: contact.IsStranded,
		LacksMajority: 2*contact.Reached <= contact.Known,
	}
	if r.isRemoved {
		scene = scene.OfRemovedShard(r.tracker.WasDown(scene.Primary))
	}
	r.paths.Follow(scene, r.w.Now)
	if r.metrics[core.SilentLinks] > 0 {
		r.paths.Doubt(paths.ProbeEvery)
	}
	r.beginProbes()
}

// doubt is due when a dial of the primary has failed.
func (r *servicePort) doubt() {
	r.paths.DialFailed()
	r.beginProbes()
}

func (r *servicePort) beginProbes() {
	for _, probe := range r.paths.Due(r.w.Now) {
		d := r.dial(r.w.byAddress[probe.Address], fullSegmentBytes, probeGreeting, paths.ProbeMax, paths.ProbeMax)
		d.done = func(answer string, err error) {
			d.socket.close()
			r.paths.Record(probe.Address, outcomeOf(answer, err), r.w.Now)
			r.beginProbes()
		}
	}
}

func outcomeOf(answer string, err error) paths.Outcome {
	switch {
	case errors.Is(err, errNoAnswer):
		return paths.Outcome{Result: paths.Silent, Cause: err}
	case errors.Is(err, errCertificate):
		return paths.Outcome{Result: paths.Distrusted, Cause: err, IsRejected: true}
	case err != nil:
		return paths.Outcome{Result: paths.Unreachable, Cause: err}
	case answer == unavailableAnswer:
		return paths.Outcome{Result: paths.Unavailable, Cause: errors.New(strings.TrimSpace(answer))}
	case answer == fullAnswer:
		return paths.Outcome{Result: paths.Refusing, Cause: core.RefusalOf(answer)}
	}
	return paths.Outcome{Result: paths.Serving}
}

// unavailableFor returns for how long the primary has said that it does not serve.
func (r *servicePort) unavailableFor() time.Duration {
	if since := r.paths.UnavailableSince(); since != 0 {
		return r.w.Now - since
	}
	return 0
}

// serveReady answers a request for /ready with the cause of its failure, or with "".
func (r *servicePort) serveReady(reply func(cause string)) {
	var wait time.Duration
	if r.paths.Refresh(r.w.Now) {
		wait = refreshMax
	}
	r.beginProbes()
	r.After(wait, func() {
		conditions := paths.Conditions{
			HasExpired: r.w.Now < r.port.expiredUntil, FailsClients: true, HasLink: r.metrics[core.ServingLinks] > 0,
			HasSilentLink: r.metrics[core.SilentLinks] > 0, KeepsSessions: true,
		}
		r.paths.Replied(r.pool.HeardAt)
		cause, _ := r.paths.Obstacle(conditions, &r.pool.Timeouts, r.w.Now)
		reply(cause)
	})
}
