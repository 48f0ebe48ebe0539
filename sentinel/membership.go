package sentinel

import (
	"context"

	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/protocol/outlook"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor"
)

var quorumSub = sub("quorum", -3, "9.1.0", "Shows or changes the group of Sentinels that decides.", membership,
	command.OneOf("action",
		command.Token("status", "STATUS"),
		command.Token("members", "MEMBERS"),
		command.Str("remove-id").Tok("REMOVE"),
		command.Str("leader-id").Tok("TRANSFER-LEADER"),
		command.Token("force-new-group", "FORCE-NEW-GROUP"),
		command.Token("link", "LINK")))

// membership answers QUORUM.
func membership(c *call) error {
	g := c.s.group
	switch n := len(c.Argv); {
	case n == 3 && c.Is(2, "status"):
		groupStatus(c)
		return nil
	case n == 3 && c.Is(2, "members"):
		return groupMembers(c)
	case n == 4 && c.Is(2, "remove"):
		id := string(c.Argv[3])
		return askGroup(c, func(ctx context.Context) error { return g.Remove(ctx, id) })
	case n == 4 && c.Is(2, "transfer-leader"):
		id := string(c.Argv[3])
		return askGroup(c, func(ctx context.Context) error { return g.TransferLeader(ctx, id) })
	case n == 3 && c.Is(2, "force-new-group"):
		return askGroup(c, g.ForceNewGroup)
	case n == 3 && c.Is(2, "link"):
		return acceptLink(c)
	}
	return errQuorumSubcommand(c.Argv[2])
}

// askGroup runs request against the group, and answers the command with OK or the error when it completes.
func askGroup(c *call, request func(context.Context) error) error {
	s, w := c.s, c.wait()
	s.inGroup(request, func(err error) {
		s.resume(w, func(w *resp.Writer) error {
			if err == nil {
				w.OK()
				return nil
			}
			text := refusal(err)
			if text == errNoQuorum {
				text = explained(text, s.standing.Trouble())
			}
			return text
		})
	})
	return nil
}

// groupStatus answers QUORUM STATUS.
func groupStatus(c *call) {
	c.s.step(monitor.StatusAsked{})
	st := c.s.group.Status()
	number := func(n uint64) func() { return func() { c.Reply.Int(int64(n)) } }
	text := func(s string) func() { return func() { c.Reply.BulkString(s) } }
	truth := func(b bool) func() { return text(yesNo(b)) }
	rows := []struct {
		name  string
		value func()
	}{
		{"group-id", text(st.Group.String())}, {"leader-id", text(st.Leader)},
		{"leader-address", text(c.s.places[st.Leader])}, {"state", text(stateOf(st))},
		{"in-contact", truth(st.InContact)}, {"term", number(st.Term)}, {"commit", number(st.Commit)},
		{"applied", number(st.Applied)}, {"voters", number(uint64(st.Voters))}, {"learners", number(uint64(st.Learners))},
		{"needed", number(uint64(st.Need))}, {"known", number(uint64(st.Known))},
		{"foreign-group-id", text(st.Foreign.String())}, {"ledger-index", number(c.s.ledger.Index())},
		{"ledger-hash", text(c.s.ledger.Hash())}, {"ledger-level", number(ledger.LevelMax)},
		{"address", text(c.s.address())}, {"text", text(c.s.sayGroup(st))},
		{"availability-zone", text(c.s.config.AvailabilityZone)},
		{"outlook", text(outlook.Outlook{Expiry: c.s.certificates.Expiry(), Reach: c.s.monitor.Reach()}.String())},
		{"behind", truth(st.Behind)}, {"readiness", text(c.s.monitor.Readiness().String())},
	}
	c.Reply.Map(len(rows))
	for _, r := range rows {
		c.Reply.BulkString(r.name)
		r.value()
	}
}

// groupMembers answers QUORUM MEMBERS. The list comes from the group's loop, which must not be waited for under the
// lock.
func groupMembers(c *call) error {
	s, w := c.s, c.wait()
	s.running.Go(func() { // The goroutine ends once the group's loop has answered.
		members := s.group.Members()
		s.enter()
		defer s.leave()
		watched := map[string][]string{}
		for _, p := range s.ledger.Primaries() {
			for _, id := range p.Watchers {
				watched[id] = append(watched[id], p.Name)
			}
		}
		s.resume(w, func(w *resp.Writer) error {
			w.Array(len(members))
			for _, m := range members {
				role := "learner"
				if m.Voter {
					role = "voter"
				}
				w.Map(9)
				w.BulkString("id")
				w.BulkString(m.ID)
				w.BulkString("address")
				w.BulkString(m.Addr)
				w.BulkString("role")
				w.BulkString(role)
				w.BulkString("leader")
				w.BulkString(yesNo(m.Leading))
				w.BulkString("leaving")
				w.BulkString(yesNo(m.Leaving))
				w.BulkString("match")
				w.Int(int64(m.Match))
				w.BulkString("silent-ms")
				w.Int(m.Silent.Milliseconds())
				w.BulkString("watches")
				w.Array(len(watched[m.ID]))
				for _, name := range watched[m.ID] {
					w.BulkString(name)
				}
				w.BulkString("text")
				w.BulkString(sayMember(m))
			}
			return nil
		})
	})
	return nil
}
