package sentinel

import (
	"fmt"
	"slices"
	"strings"

	"valkey/frontend/session"
	"valkey/frontend/session/report"
	"valkey/sentinel/monitor"
)

var publish = sentinelCommand{Spec: session.PublishSpec, Run: func(c *call) error {
	if string(c.Argv[1]) != monitor.HelloChannel {
		return errHelloOnly
	}
	c.s.logins.name(c, string(c.Argv[2]))
	c.s.step(monitor.HelloHeard{Payload: string(c.Argv[2])})
	c.Reply.Int(1)
	return nil
}}

var role = sentinelCommand{Spec: session.RoleSpec, Run: func(c *call) error {
	names := c.s.monitor.Names()
	c.Reply.Array(2)
	c.Reply.BulkString("sentinel")
	c.Reply.Array(len(names))
	for _, name := range names {
		c.Reply.BulkString(name)
	}
	return nil
}}

// shutdownWords are the options of SHUTDOWN.
var shutdownWords = []string{"nosave", "save", "now", "force", "safe", "failover", "abort"}

// shutdown stops the sentinel. It validates the options but otherwise ignores them, as a sentinel has no data to save.
var shutdown = sentinelCommand{Spec: session.ShutdownSpec, Run: func(c *call) error {
	said := map[string]bool{}
	for i := 1; i < len(c.Argv); i++ {
		word := strings.ToLower(string(c.Argv[i]))
		if !slices.Contains(shutdownWords, word) {
			return session.ErrSyntax
		}
		said[word] = true
	}
	switch {
	case said["save"] && said["nosave"], said["abort"] && len(said) > 1:
		return session.ErrSyntax
	case said["failover"]:
		return errShutdownFailover
	case said["abort"]:
		return errNoShutdown
	}
	c.s.log.Info().Str("client", c.Front.ClientForLog(c.Client)).Msg("Shutting down at a client's request")
	c.Client.CloseASAP = true // SHUTDOWN has no reply; the connection just closes.
	c.s.stop()
	return nil
}}

// info answers INFO, always with a bulk string.
var info = sentinelCommand{Spec: session.InfoSpec, Run: func(c *call) error {
	withRole := report.Names(c.Argv[1:], "sentinel", "all", "everything")
	c.Reply.Bulk(report.Write(c.s.sections(report.Read(&c.s.front), withRole), c.Argv[1:]))
	return nil
}}

// sections returns the sections of INFO. withRole adds sentinel_raft_role, which is left out by default because it
// would confuse scripts that run `INFO | grep role`.
func (s *Sentinel) sections(r report.Reading, withRole bool) []report.Section {
	r.Extra.Blocked = len(s.waiting) + s.admitter.Held()
	rows := func(b []byte) []byte { return s.section(b, withRole) }
	return []report.Section{
		r.Server(), r.Clients(), r.Statistics(), r.CPU(), {Name: "sentinel", Title: "Sentinel", Rows: rows},
	}
}

// section appends the rows of INFO's Sentinel section to b.
func (s *Sentinel) section(b []byte, withRole bool) []byte {
	names := s.monitor.Names()
	tilted, since, total := s.monitor.Tilt()
	tilt, seconds := 0, int64(-1)
	if tilted {
		tilt, seconds = 1, int64(since.Seconds())
	}
	running, queued := s.scripting.queue.Counts()
	b = fmt.Appendf(b, "sentinel_masters:%d\r\nsentinel_tilt:%d\r\nsentinel_tilt_since_seconds:%d\r\n"+
		"sentinel_total_tilt:%d\r\nsentinel_running_scripts:%d\r\nsentinel_scripts_queue_length:%d\r\n"+
		"sentinel_simulate_failure_flags:%d\r\n",
		len(names), tilt, seconds, total, running, queued, s.monitor.SimulatedFailures())
	st := s.group.Status()
	if withRole {
		b = fmt.Appendf(b, "sentinel_raft_role:%s\r\n", roleIn(st))
	}
	b = fmt.Appendf(b, "sentinel_raft_term:%d\r\nsentinel_raft_commit_index:%d\r\n"+
		"sentinel_raft_last_applied:%d\r\nsentinel_raft_leader:%s\r\n",
		st.Term, st.Commit, st.Applied, s.places[st.Leader])
	for i, name := range names {
		b = fmt.Appendf(b, "master%d:%s\r\n", i, s.monitor.Line(name))
	}
	return b
}
