package sentinels

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"valkey/cli/client"
	"valkey/frontend/resp"
)

const (
	// slowlogRead is how many entries of each server's SLOWLOG are searched for a long command.
	slowlogRead = "1024"
	// longCommandKept is for how long such a command is reported.
	longCommandKept = 24 * time.Hour
	// noLiveness is the code of the warning that the recovery time does not apply to a server.
	noLiveness = "[no-liveness]"
)

// promise says whether a single fault is only a pause for a fleet's clients. It is part of `status --json`.
type promise struct {
	// ExactlyOnce is set if nothing is known to be missing, and the primary has been asked.
	ExactlyOnce bool `json:"exactly-once"`
	// RecoverWithinMs is the longest recovery time of the sentinels, or 0 if none has one.
	RecoverWithinMs int64 `json:"recover-within-ms"`
	// Sessions counts the connections to which the promise applies now.
	Sessions  int64    `json:"sessions"`
	Missing   []string `json:"missing"`
	Unchecked []string `json:"unchecked"`
	// LongCommand is the longest recent command that has outlasted the recovery time, or null.
	LongCommand *longCommand `json:"long-command"`

	isOfShard bool
}

// String is the line of `status`.
func (p promise) String() (text string) {
	switch {
	case p.ExactlyOnce:
		text = fmt.Sprintf("exactly once through any single fault, for clients with timeouts above %d ms behind a front "+
			"port that keeps sessions (%d connected)", p.RecoverWithinMs, p.Sessions)
		if p.isOfShard { // The sentinels warn of a lack only once some front port has had the option.
			text += "; cluster clients need it to have --cluster"
		}
	case len(p.Missing) > 0:
		text = "a fault can lose or repeat commands; missing for exactly once: " + strings.Join(p.Missing, ", ")
	default:
		text = "cannot tell whether commands run exactly once"
	}
	if len(p.Unchecked) > 0 {
		text += "; not checked: " + strings.Join(p.Unchecked, ", ")
	}
	return text
}

// lack notes that what is missing at the given addresses, out of so many that were asked.
func (p *promise) lack(what string, addresses []string, asked int) {
	switch len(addresses) {
	case 0:
	case asked:
		p.Missing = append(p.Missing, what)
	default:
		p.Missing = append(p.Missing, what+" on "+strings.Join(addresses, " and "))
	}
}

func (v *survey) promise() promise {
	p := promise{Missing: []string{}, Unchecked: []string{}, Sessions: v.servers[0].info.Int("sync_covered_sessions")}
	p.isOfShard = v.primary["shard-id"] != ""
	v.checkServers(&p)
	v.checkSentinels(&p)
	v.checkSpare(&p)
	v.checkFrontPorts(&p)
	if p.RecoverWithinMs != 0 {
		v.checkCommands(&p)
	}
	p.ExactlyOnce = len(p.Missing) == 0 && v.servers[0].info != nil
	return p
}

// checkServers checks the settings of the servers that may lead.
func (v *survey) checkServers(p *promise) {
	var asked int
	var asynchronous, withoutAOF []string
	for _, s := range v.servers {
		switch {
		case s.record["slave-priority"] == "0":
			continue
		case s.info == nil:
			p.Unchecked = append(p.Unchecked, s.record.Addr())
			continue
		}
		asked++
		name := s.record.Addr()
		if FollowsOld(s.record) {
			name, asked = "the old server "+name, asked+1 // Its settings are not the fleet's, so it is always named.
		}
		if s.info.Int("min_sync_replicas") == 0 {
			asynchronous = append(asynchronous, name)
		}
		if s.info["aof_enabled"] != "1" {
			withoutAOF = append(withoutAOF, name)
		}
	}
	p.lack("min-sync-replicas", asynchronous, asked)
	p.lack("appendonly", withoutAOF, asked)
}

// checkSentinels checks that every sentinel has a recovery time, and can apply it.
func (v *survey) checkSentinels(p *promise) {
	var untimed, blind []string
	for _, address := range slices.Sorted(maps.Keys(v.sentinels)) {
		record := v.sentinels[address]
		ms := record.Int("recover-within-milliseconds")
		p.RecoverWithinMs = max(p.RecoverWithinMs, ms)
		if ms == 0 {
			untimed = append(untimed, address)
		}
		if strings.Contains(record["warnings"], noLiveness) {
			blind = append(blind, address)
		}
	}
	p.lack("recover-within-milliseconds", untimed, len(v.sentinels))
	p.lack("a liveness connection to every server", blind, len(v.sentinels))
	if all := int(v.primary.Int("num-other-sentinels")) + 1; all > len(v.sentinels) {
		p.Unchecked = append(p.Unchecked, fmt.Sprintf("%d of %d sentinels", all-len(v.sentinels), all))
	}
}

// checkSpare checks that the fleet could lose any one machine now.
func (v *survey) checkSpare(p *promise) {
	needed, inSync := v.primary.Int("min-sync-replicas"), int64(strings.Count(v.primary["sync-members"], ","))
	switch {
	case IsAlone(v.primary), needed > 0 && inSync <= needed && !MayServeAlone(v.primary):
		p.Missing = append(p.Missing, "a spare in-sync replica")
	case v.primary["failover-obstacle"] != "":
		p.Missing = append(p.Missing, "a way to fail over")
	case v.primary["loss-obstacle"] != "":
		p.Missing = append(p.Missing, "a spare machine")
	case !v.hasSpareSentinel:
		p.Missing = append(p.Missing, "a spare sentinel")
	}
}

// checkFrontPorts checks that a cluster's front ports can keep the clients of this shard. Any sentinel's warning
// counts, since each knows only the front ports that reach it.
func (v *survey) checkFrontPorts(p *promise) {
	var warnings strings.Builder
	for _, record := range v.sentinels {
		fmt.Fprintln(&warnings, record["front-warnings"])
	}
	if client.FrontBypassed.In(warnings.String()) {
		p.Missing = append(p.Missing, "servers that are new enough for --cluster")
	}
	if client.FrontOneShard.In(warnings.String()) {
		p.Missing = append(p.Missing, "--cluster on every front port")
	}
	if client.FrontPortTaken.In(warnings.String()) {
		p.Missing = append(p.Missing, "this shard's port on every front port")
	}
	astray := []client.Code{client.FrontNoPrimary, client.FrontNoReplica, client.FrontStranded, client.FrontFewSentinels}
	isWarned := func(c client.Code) bool { return c.In(warnings.String()) }
	if v.primary["shard-id"] != "" && slices.ContainsFunc(astray, isWarned) {
		p.Missing = append(p.Missing, "a way from every front port to the servers and sentinels")
	}
}

// longCommand is a command that has held all clients of its server for longer than the recovery time.
type longCommand struct {
	Name   string `json:"name"`
	Server string `json:"server"`
	// TookMs includes the time that a write then took on a replica.
	TookMs int64 `json:"took-ms"`
	// TimeMs is when it ran, as a Unix time in milliseconds.
	TimeMs int64 `json:"time-ms"`
}

// String is the warning of `status`.
func (c *longCommand) String() string {
	return fmt.Sprintf("%s on %s held clients for %d ms at %s, which is beyond the recovery time; clients with shorter "+
		"timeouts may have repeated commands (see SLOWLOG GET)", c.Name, c.Server, c.TookMs,
		time.UnixMilli(c.TimeMs).Format(timeLayout))
}

// checkCommands finds the longest recent command. Replicas count too, since it may have cost its server the role.
func (v *survey) checkCommands(p *promise) {
	longestMs := p.RecoverWithinMs
	for i, s := range v.servers {
		if s.info != nil && s.slowlog.Kind != resp.KindArray {
			p.Unchecked = append(p.Unchecked, "the SLOWLOG of "+s.record.Addr())
		}
		for _, entry := range s.slowlog.Elems {
			c, ok := parseSlowlogEntry(entry.Elems)
			if !ok || time.Since(time.UnixMilli(c.TimeMs)) >= longCommandKept {
				continue
			}
			c.Server = s.record.Addr()
			if isPrimary := i == 0; isPrimary && c.TookMs > p.RecoverWithinMs/4 {
				c.TookMs += v.repeatMs(c)
			}
			if c.TookMs > longestMs {
				p.LongCommand, longestMs = &c, c.TookMs
			}
		}
	}
}

// repeatMs returns how long a replica took for the same command right after the primary's c, or 0. Strict mode waits
// for both runs of a write.
func (v *survey) repeatMs(c longCommand) (longest int64) {
	const slackMs = 2000 // SLOWLOG has whole seconds, by different clocks.
	for _, s := range v.servers[1:] {
		for _, entry := range s.slowlog.Elems {
			other, ok := parseSlowlogEntry(entry.Elems)
			laterMs := other.TimeMs - c.TimeMs
			if ok && other.Name == c.Name && laterMs >= 0 && laterMs <= max(c.TookMs, other.TookMs)+slackMs {
				longest = max(longest, other.TookMs)
			}
		}
	}
	return longest
}

// parseSlowlogEntry reads an id, a time in seconds, a duration in microseconds, and the command's words.
func parseSlowlogEntry(e []resp.Value) (c longCommand, ok bool) {
	if len(e) < 4 || len(e[3].Elems) == 0 {
		return c, false
	}
	return longCommand{Name: strings.ToUpper(Word(e[3].Elems[0])), TimeMs: e[1].Int * 1000, TookMs: e[2].Int / 1000}, true
}
