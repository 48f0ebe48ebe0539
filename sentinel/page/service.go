package page

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"valkey/protocol/outlook"
	"valkey/sentinel/frontports"
	"valkey/sentinel/warning"
)

// refusals are the problems which say that a primary fails its clients now, although it answers.
var refusals = []*warning.Kind{
	warning.SyncStalled, warning.SyncUnserved, warning.PrimaryIll, warning.SyncDiskless, warning.PrimaryIsReplica,
}

const replicasRemedy = "start a replica, or lower min-replicas-to-write"

// service answers whether the applications are served.
func (f *fleet) service() answer {
	cutOff := f.FrontPorts.with(warning.FrontNoPrimary)
	closed := f.FrontPorts.with(warning.FrontPortTaken)
	vacant := f.FrontPorts.with(warning.FrontFirstPort)
	switch {
	case f.Primary.Health != up:
		return f.outage()
	case len(cutOff) > 0:
		return isCutOff.answer(
			"the applications at "+warning.List(cutOff, ", ", strings.Clone)+" are not served",
			fmt.Sprintf("%d of %s cannot reach the primary.", len(cutOff), f.FrontPorts.counted()))
	case len(closed) > 0:
		return isCutOff.answer(
			"the applications at "+warning.List(closed, ", ", strings.Clone)+" are not served by this shard",
			fmt.Sprintf("%d of %s cannot open this shard's port.", len(closed), f.FrontPorts.counted()))
	case len(vacant) > 0:
		return isCutOff.answer("applications that know only the first port cannot start",
			"The shard of the front ports' first port has been removed.")
	case f.isFailingOver():
		return isFailingOver.answer(f.failover(), "Commands may wait or fail until the new primary serves.")
	}
	if why, remedy := f.refusal(); why != "" {
		return isRefusing.answer("applications are not served: the primary answers, but takes no writes", sentence(why)).
			withRemedy(remedy)
	}
	if a, ok := f.atLimit(); ok {
		return a
	}
	return f.reach()
}

func (f *fleet) isFailingOver() bool { return f.Record.has("failover_in_progress") }

func (f *fleet) failover() string {
	if target := f.Record["failover-target"]; target != "" {
		return "a failover to " + target + " is under way"
	}
	return "a failover is under way"
}

func (f *fleet) primaryInWords() string {
	if f.followsOld() {
		return "the old server"
	}
	return "the primary"
}

// outage describes a primary that does not answer. Until a quorum agrees, the fault may be this sentinel's.
func (f *fleet) outage() answer {
	who := f.primaryInWords()
	c, state, lead := isSilent, " does not answer this sentinel", "applications may not be served: "
	if f.Primary.Health == down {
		c, state, lead = isDown, " is down", "applications are not served: "
	}
	prospect := ""
	switch {
	case f.isFailingOver():
		prospect = ", and " + f.failover()
	case f.followsOld():
		prospect = ", and the fleet does not take over by itself"
	case !f.Possible:
		prospect = ", and no failover is possible"
	}
	reports := count(f.Sentinels, func(s sentinel) bool { return s.ReportsDown })
	return c.answer(lead+who+state+prospect, fmt.Sprintf("%s is reported down by %s, and the quorum is %d.",
		f.Primary.Address, plural(reports, "sentinel", "sentinels"), f.Record.number("quorum")))
}

// refusal says why a primary that answers takes no writes, or "" if nothing shows that. It gives a remedy only if no
// problem has it.
func (f *fleet) refusal() (why, remedy string) {
	for _, kind := range refusals {
		opening, _, _ := strings.Cut(kind.Text, "<")
		// The warning may stand at the end of a longer reply.
		own := func(text string) string { return text[max(strings.LastIndex(text, opening), 0):] }
		if p := f.problem(kind); p != nil {
			return own(p.Findings[0]), ""
		}
		// Another obstacle, such as a move or a pause, hides a refusal from the record, but not from CKQUORUM.
		code := " [" + kind.Code + "]"
		if before, _, found := strings.Cut(f.noQuorum, code); found {
			parts := warning.Parse(own(before) + code)[0].WithoutForce()
			return parts.Problem, parts.Remedy
		}
	}
	// INFO has this field only under min-replicas-to-write, whose value a stock server does not show.
	good, err := strconv.ParseInt(f.infoField("min_slaves_good_slaves"), 10, 64)
	switch {
	case err == nil && good < max(outlook.Parse(f.infoField(outlook.Field)).MinReplicas, 1):
		return "the primary has fewer replicas than min-replicas-to-write", replicasRemedy
	case f.infoField("aof_last_write_status") == "err":
		return "the primary cannot write its AOF", "free some space on its disk, or repair it"
	case f.isStrict() && f.Record["sync-lease"] != "held":
		return "the primary holds no lease", ""
	}
	return "", ""
}

// isStrict reports whether the primary is in strict mode. The fields sync-* appear as soon as a replica is.
func (f *fleet) isStrict() bool { return f.Record.number("min-sync-replicas") > 0 }

// reach describes a primary that serves. Only front ports can tell that the applications reach it.
func (f *fleet) reach() answer {
	who, ports := "the primary", &f.FrontPorts
	if f.followsOld() {
		who = "the old server"
	} else if f.Record["shard-cluster"] != "" {
		who = "the shard's primary"
	}
	reaching := count(ports.all, func(p frontports.Port) bool {
		return p.Trouble != warning.FrontStranded && !slices.Contains(p.LostServers, f.Primary.Address)
	})
	switch {
	case ports.Count == 0:
		return isUnknown.answer(who+" is up",
			sentence(who+" is up")+" No front port is known, so this page cannot tell whether applications reach it.")
	case reaching < ports.Count:
		return isUnknown.answer(who+" is up",
			fmt.Sprintf("Only %d of %s confirmed a way to %s.", reaching, ports.counted(), who))
	}
	return isHealthy.answer("applications are served",
		sentence(fmt.Sprintf("%s is reached by %d of %s", who, reaching, ports.counted())))
}
