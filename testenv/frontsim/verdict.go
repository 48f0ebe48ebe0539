package frontsim

import (
	"fmt"
	"slices"
	"time"
)

// clause is one of docs/reference/front-port-contract.md, or a further promise of --cluster.
type clause string

const (
	once            clause = "once"
	notLate         clause = "not-late"
	notTrapped      clause = "not-trapped"
	absentGiveWay   clause = "absent-give-way"
	bounded         clause = "bounded"
	optionsDecide   clause = "options-decide"
	readyMeansReady clause = "ready-means-ready"

	shardsApart clause = "shards-apart"
	portsTold   clause = "ports-told"
	portsFollow clause = "ports-follow"
)

// recoveryMax is how soon after a network has healed all must be as before.
const recoveryMax = 10 * time.Second

// situation is something that happens in some seeds. A checker proves nothing if its premise never occurs.
type situation string

const (
	answered       situation = "1: a request is answered"
	failedOver     situation = "1: a primary is replaced"
	handedOver     situation = "1: a session is handed over"
	recoveredReply situation = "1: a reply comes from a receipt"
	migrated       situation = "1: a stream migrates"
	timedOut       situation = "2: a client times out"
	leftInOutage   situation = "2: a client leaves a request behind in an outage"
	sentAndClosed  situation = "2: a client sends and closes on a healthy path"
	freed          situation = "3: a client without a way is closed"
	waitedOut      situation = "3: a client waits out an outage beyond the wait"
	gaveSeat       situation = "4: an absent session gives up its place"
	gaveMemory     situation = "4: an absent session gives up its memory"
	crowded        situation = "5: a front port has thousands of sessions"
	healed         situation = "5: the cost is measured after a fault"
	changedOptions situation = "6: the options lead away from the learned fleet"
	usedLearned    situation = "6: only what was learned leads to a fleet"
	stayed         situation = "6: the options of a running front port lead elsewhere"
	mustFail       situation = "7: new clients cannot be served"
	mustPass       situation = "7: a healthy front port sees a failover"

	servedBesideTrouble situation = "shards-apart: a client is served while another shard has trouble"
	toldOfChange        situation = "ports-told: a link outlasts a change of the list"
	toldOnSpare         situation = "ports-told: a link has carried no session yet"
	toldAfterMigration  situation = "ports-told: a request runs on a stream that has migrated"
	changedShard        situation = "ports-follow: a port goes to another shard"
	hungUp              situation = "ports-follow: the servers of a vacant port's shard have stopped"
	loweredEpoch        situation = "ports-follow: it goes to a lower epoch, while a sentinel lags"

	// leftLivingFleet is no premise, but shows how often judgeSwitch is lenient.
	leftLivingFleet situation = "a front port leaves a fleet that is only out of its reach"
)

var situations = []situation{
	answered, failedOver, handedOver, recoveredReply, migrated, timedOut, leftInOutage, sentAndClosed, freed, waitedOut,
	gaveSeat, gaveMemory, crowded, healed, changedOptions, usedLearned, stayed, mustFail, mustPass,
}

var clusterSituations = []situation{
	servedBesideTrouble, toldOfChange, toldOnSpare, toldAfterMigration, changedShard, hungUp, loweredEpoch,
}

// verdict is the outcome of a seed.
type verdict struct {
	// violations has the first of each clause, in the order of their times.
	violations []violation
	seen       map[situation]int
}

type violation struct {
	clause clause
	what   string
	// story is what had happened until then.
	story string
}

func (v *verdict) count(s situation) { v.seen[s]++ }

func (w *world) fail(c clause, format string, args ...any) {
	if slices.ContainsFunc(w.violations, func(v violation) bool { return v.clause == c }) {
		return
	}
	what := fmt.Sprintf("at %.3f, ", w.Now.Seconds()) + fmt.Sprintf(format, args...)
	w.violations = append(w.violations, violation{clause: c, what: what, story: w.Story()})
}

// look runs the checkers that watch the time, for a port whose process is running.
func (w *world) look(r *servicePort) {
	s := &r.standing
	s.clients = slices.DeleteFunc(s.clients, func(c *connection) bool { return c.wasEnded })
	for _, c := range s.clients {
		if c.waitsSince != 0 && c.far.hungUpAt == 0 {
			w.judgeService(c)
			w.judgeWait(c)
		}
	}
	w.judgeCost(r)
	w.judgeLoyalty(r)
	if w.shape.isCluster {
		w.judgePlace(r)
	}
}
