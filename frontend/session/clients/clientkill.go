package clients

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
)

var clientKill = session.Command{
	Spec: command.Spec{
		Name: "kill", Group: command.GroupConnection, Since: "2.4.0",
		Complexity: "O(N) for N connections",
		Summary:    "Closes the connections that match an address or filters.",
		Arity:      -3,
		Flags:      command.Admin | command.NoScript | command.Loading | command.Stale | command.SentinelToo,
		Args: []command.Arg{
			command.OneOf("filter",
				command.Str("old-format").Shown("ip:port").Until("2.8.12"),
				command.OneOf("new-format", append([]command.Arg{
					command.Int("client-id").Tok("ID").Many().Opt().From("2.8.12"),
					command.OneOf("client-type",
						command.Token("normal", "NORMAL"),
						command.Token("master", "MASTER").From("3.2.0"),
						command.Token("primary", "PRIMARY").From("8.0.0"),
						command.Token("slave", "SLAVE"),
						command.Token("replica", "REPLICA").From("5.0.0"),
						command.Token("pubsub", "PUBSUB")).Tok("TYPE").Opt().From("2.8.12"),
					command.Str("username").Tok("USER").Opt(),
					command.Str("addr").Tok("ADDR").Opt().Shown("ip:port"),
					command.Str("laddr").Tok("LADDR").Opt().Shown("ip:port").From("6.2.0"),
					command.OneOf("skipme", command.Token("yes", "YES"), command.Token("no", "NO")).Tok("SKIPME").Opt(),
					command.Int("maxage").Tok("MAXAGE").Opt().From("8.0.0"),
				}, newerFilters("normal", "master", "primary", "slave", "replica", "pubsub")...)...).Many()),
		},
		History: []command.Change{
			{Version: "2.8.12", Text: "Takes filters."},
			{Version: "2.8.12", Text: "Can select by `ID`."},
			{Version: "3.2.0", Text: "Knows `master` as a `TYPE`."},
			{Version: "5.0.0", Text: "The `TYPE` once called `slave` is `replica`; the old word is still understood."},
			{Version: "6.2.0", Text: "Can select by `LADDR`."},
			{Version: "8.0.0", Text: "Can select by `MAXAGE`."},
			{Version: "8.0.0", Text: "The `TYPE` once called `master` is `primary`; the old word is still understood."},
			{Version: "8.1.0", Text: "Takes several numbers after `ID`."},
			{Version: "9.0.0", Text: "Can also select by NAME, IDLE, FLAGS, LIB-NAME, LIB-VER, DB, CAPA and IP, and exclude " +
				"by NOT-ID, NOT-TYPE, NOT-ADDR, NOT-LADDR, NOT-USER, NOT-FLAGS, NOT-NAME, NOT-LIB-NAME, " +
				"NOT-LIB-VER, NOT-DB, NOT-CAPA and NOT-IP."},
		},
	},
	Run: kill,
}

func kill(c *session.Call) error {
	var f filter
	oldForm := len(c.Argv) == 3
	if oldForm {
		addr := string(c.Argv[2])
		f.is[byAddr] = func(cl *session.Client) bool { return remote(cl) == addr }
	} else {
		var err error
		if f, err = parseFilter(c, true); err != nil {
			return err
		}
	}
	killed := int64(0)
	for cl := range c.Front.Clients.All {
		if !f.matches(c, cl) {
			continue
		}
		killed++
		switch {
		case cl == c.Client:
			cl.CloseAfter = true // The caller must still get the reply.
		case endsFailover(c) && cl.Kept != nil:
			// A kept session stays connected, as its front port (proxy) moves it to the new primary.
		case endsFailover(c) && c.Client.SentinelID() != "" && c.Front.Owner.FindsPrimaryItself(cl):
		case endsFailover(c) && c.Front.MidPipeline(cl):
			c.Front.Dismiss(cl)
		default:
			c.Front.Kill(cl)
		}
	}
	switch {
	case !oldForm:
		c.Reply.Int(killed)
	case killed == 0:
		return errNoSuchClient
	default:
		c.Reply.OK()
	}
	return nil
}

// endsFailover reports whether c is the call with which sentinels make clients reconnect after a failover: CLIENT KILL
// TYPE normal or pubsub, in a transaction.
func endsFailover(c *session.Call) bool {
	return c.Client.Multi != nil && len(c.Argv) == 4 && c.Is(2, "type") && (c.Is(3, "normal") || c.Is(3, "pubsub"))
}
