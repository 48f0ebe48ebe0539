package page

import (
	"fmt"
	"strings"

	"valkey/sentinel/warning"
)

// survival answers whether service would resume after the loss of a machine.
func (f *fleet) survival() answer {
	who, loss := "the fleet", "the loss of a machine"
	if f.Record["shard-cluster"] != "" {
		who = "the shard"
	}
	wouldNot := who + " would not survive " + loss
	if f.isTrial() { // Their one machine is not what is being tried.
		loss = "the loss of a server"
	}
	astray := f.FrontPorts.with(warning.FrontStranded, warning.FrontFewSentinels, warning.FrontNoReplica,
		warning.FrontBypassed, warning.FrontOneShard)
	switch {
	case f.isFailingOver():
		return isUnknown.answer("", "Not known until the failover has ended.")
	case f.followsOld():
		return f.survivalOfOld()
	case f.isAlone() && f.Primary.Health == up:
		return isUnprotected.answer("writes are on one disk", f.Primary.Address+" serves alone, so new writes are on one "+
			"disk. No failover is possible until the other server is in sync.")
	case f.Record["paused-by"] != "":
		return isPaused.answer(who+" would not fail over by itself", f.pause())
	case !f.Possible:
		return isUnprotected.answer(wouldNot, "No failover is possible: "+f.obstacleSummary()+".")
	case f.Primary.Health != up:
		return isUnknown.answer("", "A failover follows once a quorum finds the primary down.")
	case f.LossRisk != "" && f.Record["loss-obstacle"] != "":
		return isAtRisk.answer(wouldNot, sentence(f.LossRisk))
	case f.LossRisk != "":
		return isAtRisk.answer(wouldNot, sentence(f.LossRisk)).
			withRemedy("spread servers and sentinels over three machines, with a quorum below the number of sentinels")
	case len(astray) > 0:
		return isAtRisk.answer("some applications may not survive the loss of a machine",
			fmt.Sprintf("%d of %s may not follow a failover.", len(astray), f.FrontPorts.counted()))
	}
	if risk := f.problem(warning.Risks()...); risk != nil {
		return isAtRisk.answer("a failover is at risk", sentence(risk.Summary))
	}
	if f.State == "degraded" {
		return isDegraded.answer("a replica or a sentinel is missing", "Still ready "+f.readiness())
	}
	return isHealthy.answer(who+" would survive "+loss, "Ready "+f.readiness())
}

// isAlone reports whether the in-sync set has one server, as sync-serve-alone allows.
func (f *fleet) isAlone() bool {
	members := f.Record["sync-members"]
	return f.isStrict() && members != "" && !strings.Contains(members, ",")
}

func (f *fleet) readiness() string {
	text := fmt.Sprintf("to fail over, with %d of %s and %d of %s.",
		f.replicasUp(), plural(len(f.Replicas), "replica", "replicas"),
		f.sentinelsUp(), plural(len(f.Sentinels), "sentinel", "sentinels"))
	if f.isTrial() {
		text += " On loopback, each server counts as a machine."
	}
	if !f.isStrict() {
		text += " A failover may lose the last writes."
	}
	return text
}

// obstacleSummary names the obstacle to a failover, which is the first of the problems.
func (f *fleet) obstacleSummary() string {
	if len(f.Problems) == 0 {
		return f.Obstacle
	}
	return f.Problems[0].Summary
}

// pause says who holds failovers back, and for how long.
func (f *fleet) pause() string {
	text := "Failovers are paused by an operator"
	if f.Record["paused-by"] == "budget" {
		text = "Failovers are paused because their budget is spent"
	}
	if ms := f.Record.number("pause-left-milliseconds"); ms > 0 {
		text += ", and resume in " + roughly((ms+999)/1000)
	}
	return text + "."
}
