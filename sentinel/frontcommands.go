package sentinel

import (
	"net/netip"
	"strconv"
	"strings"
	"time"

	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/protocol/checkin"
	"valkey/sentinel/frontports"
	"valkey/sentinel/monitor"
)

var frontSub = sub("front", -3, "9.1.0", "Tells a front port the fleet's members, or takes its report.", checkIn,
	primaryName, command.Block("check-in", command.Str("stamp"), command.Str("report").Opt()).Opt())

var frontPortsSub = sub("front-ports", 3, "9.1.0", "Returns the front ports of a primary, and whom they reach.",
	frontPorts, primaryName)

// checkIn answers FRONT, which package checkin describes.
func checkIn(c *call) error {
	if len(c.Argv) > 5 {
		return session.ErrArity(c.Cmd)
	}
	d := c.s.desks.enter(c.Client, string(c.Argv[2]))
	switch {
	case d == nil:
		return errNoSuchPrimary
	case len(c.Argv) == 3:
		c.Reply.BulkString(d.roster.String())
		return nil
	case len(c.Argv) == 5:
		report, ok := checkin.ParseReport(c.Argv[4])
		from, err := netip.ParseAddrPort(c.Client.Link.Remote())
		if !ok || err != nil {
			return errFrontReport
		}
		d.registry.Note(c.Client.ID, from.Addr(), report, c.s.now())
		c.s.desks.noteCarrier(d, &report)
	}
	c.s.desks.noteStamp(d, c.Client, string(c.Argv[3]))
	if string(c.Argv[3]) != d.roster.Stamp {
		return d.writeStamp(c.Reply)
	}
	d.guests[c.Client] = c.wait()
	return nil
}

// impliedByLookup reports whether the call is a FRONT or FRONT-SHARDS by a user who may look a primary up. The ACL rule
// for front ports is older than those subcommands, and so permits them unless it denies them by name.
func (l *logins) impliedByLookup(c *call) bool {
	name, u := c.Cmd.FullName, c.Client.User
	isForFrontPorts := name == "sentinel|front" || name == "sentinel|front-shards"
	return isForFrontPorts && u != nil && !u.Unlimited() && !deniesByName(u, name) &&
		l.permits(u, "sentinel master name")
}

// frontPorts answers FRONT-PORTS.
func frontPorts(c *call) error {
	all, isWatched := c.s.desks.ports(string(c.Argv[2]))
	if !isWatched {
		return errNoSuchPrimary
	}
	shards, agreed := c.s.monitor.ShardsWith(string(c.Argv[2])), c.s.shardPorts.of(string(c.Argv[2]))
	isBypassed := map[string]bool{}
	for _, shard := range shards {
		isBypassed[shard.Name] = len(c.s.desks.bypassing(shard.Name)) > 0
	}
	for _, p := range c.s.desks.departed(string(c.Argv[2])) { // Only the tasks that move slots have a use for those.
		if len(p.UnservedShards(shards, agreed, nil)) > 0 {
			all = append(all, p)
		}
	}
	c.Reply.Array(len(all))
	for i := range all {
		writeRecord(c.Reply, frontRecord(&all[i], all[i].UnservedShards(shards, agreed, isBypassed), c.s.now()))
	}
	return nil
}

func frontRecord(p *frontports.Port, unservedShards []string, now time.Duration) []monitor.Field {
	id, reachedAgo := "", ""
	if p.ReachedAt != 0 {
		reachedAgo = strconv.FormatInt((now - p.ReachedAt).Milliseconds(), 10)
	}
	if p.ID != 0 {
		id = strconv.FormatUint(p.ID, 16)
	}
	return []monitor.Field{
		{Name: "id", Value: id},
		{Name: "ip", Value: p.Address.Addr().String()},
		{Name: "port", Value: strconv.Itoa(int(p.Address.Port()))},
		{Name: "clients", Value: strconv.Itoa(int(p.Clients))},
		{Name: "keeps-sessions", Value: yesNo(p.KeepsSessions)},
		{Name: "former", Value: yesNo(p.IsFormer)},
		{Name: "reached-sentinels", Value: strconv.Itoa(p.Sentinels - len(p.LostSentinels))},
		{Name: "known-sentinels", Value: strconv.Itoa(p.Sentinels)},
		{Name: "unreached-sentinels", Value: strings.Join(p.LostSentinels, " ")},
		{Name: "unreached-servers", Value: strings.Join(p.LostServers, " ")},
		{Name: "text", Value: p.Text()},
		{Name: "warning", Value: frontports.Warnings(*p)},
		{Name: "carries-move", Value: yesNo(p.CarriesMove)},
		{Name: "move-reached-ms-ago", Value: reachedAgo},
		{Name: "has-served", Value: yesNo(p.HasServed || p.Clients > 0)},
		{Name: "has-anonymous", Value: yesNo(p.HasAnonymous)},
		{Name: "cluster", Value: yesNo(p.Cluster != nil)},
		{Name: "unserved-shards", Value: strings.Join(unservedShards, " ")},
	}
}
