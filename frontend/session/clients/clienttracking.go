package clients

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
)

var clientGetRedir = session.Command{
	Spec: command.Spec{
		Name: "getredir", Group: command.GroupConnection, Since: "6.0.0",
		Complexity: "O(1)",
		Summary:    "Returns the client that gets this connection's invalidation messages.",
		Arity:      2,
		Flags:      command.AllowBusy | command.NoScript | command.Loading | command.Stale | command.SentinelToo,
	},
	Run: getRedir,
}

func getRedir(c *session.Call) error {
	c.Reply.Int(c.Client.Redirection())
	return nil
}

var clientTrackingInfo = session.Command{
	Spec: command.Spec{
		Name: "trackinginfo", Group: command.GroupConnection, Since: "6.2.0",
		Complexity: "O(1)",
		Summary:    "Describes how keys are tracked for the connection.",
		Arity:      2,
		Flags:      command.NoScript | command.Loading | command.Stale | command.SentinelToo,
	},
	Run: trackingInfo,
}

func trackingInfo(c *session.Call) error {
	t, flags := c.Client.Tracking, []string{"off"}
	var prefixes []string
	if t != nil {
		prefixes = t.Prefixes
		flags = []string{"on"}
		for _, f := range []struct {
			on   bool
			name string
		}{
			{t.Broadcast, "bcast"}, {t.OptIn, "optin"}, {t.OptIn && t.Caching, "caching-yes"}, {t.OptOut, "optout"},
			{t.OptOut && t.Caching, "caching-no"}, {t.NoLoop, "noloop"}, {t.Broken, "broken_redirect"},
		} {
			if f.on {
				flags = append(flags, f.name)
			}
		}
	}
	w := c.Reply
	w.Map(3)
	w.BulkString("flags")
	w.Set(len(flags))
	for _, f := range flags {
		w.BulkString(f)
	}
	w.BulkString("redirect")
	w.Int(c.Client.Redirection())
	w.BulkString("prefixes")
	w.Array(len(prefixes))
	for _, p := range prefixes {
		w.BulkString(p)
	}
	return nil
}

var clientTracking = session.Command{
	Spec: command.Spec{
		Name: "tracking", Group: command.GroupConnection, Since: "6.0.0",
		Complexity: "O(1). Prefixes are compared with each other.",
		Summary:    "Switches client-side caching on or off for the connection.",
		Arity:      -3,
		Flags:      command.NoScript | command.Loading | command.Stale | command.SentinelToo,
		Args: []command.Arg{
			command.OneOf("status", command.Token("on", "ON"), command.Token("off", "OFF")),
			command.Int("client-id").Tok("REDIRECT").Opt(),
			command.Str("prefix").Tok("PREFIX").Opt().ManyTok(),
			command.Token("bcast", "BCAST").Opt(),
			command.Token("optin", "OPTIN").Opt(),
			command.Token("optout", "OPTOUT").Opt(),
			command.Token("noloop", "NOLOOP").Opt(),
		},
	},
	Run: tracking,
}

func tracking(c *session.Call) error {
	next, prefixes, err := parseTracking(c)
	switch {
	case err != nil:
		return err
	case c.Is(2, "on"):
		if err := compatible(c.Client.Tracking, next, prefixes); err != nil {
			return err
		}
		c.Front.Track(c.Client, next, prefixes)
	case c.Is(2, "off"):
		c.Front.Untrack(c.Client)
	default:
		return session.ErrSyntax
	}
	c.Reply.OK()
	return nil
}

func parseTracking(c *session.Call) (t *session.Tracking, prefixes []string, err error) {
	t = &session.Tracking{}
	for i := 3; i < len(c.Argv); i++ {
		more := i+1 < len(c.Argv)
		switch {
		case c.Is(i, "redirect") && more:
			if t.Redirect != 0 {
				return nil, nil, errRedirectTwice
			}
			i++
			id, err := c.Int(i)
			if err != nil {
				return nil, nil, err
			}
			if c.Front.Clients.ByID(uint64(id)) == nil {
				return nil, nil, errRedirectTarget
			}
			t.Redirect = uint64(id)
		case c.Is(i, "bcast"):
			t.Broadcast = true
		case c.Is(i, "optin"):
			t.OptIn = true
		case c.Is(i, "optout"):
			t.OptOut = true
		case c.Is(i, "noloop"):
			t.NoLoop = true
		case c.Is(i, "prefix") && more:
			i++
			prefixes = append(prefixes, string(c.Argv[i]))
		default:
			return nil, nil, session.ErrSyntax
		}
	}
	return t, prefixes, nil
}

// compatible returns the error for invalid tracking options in next, or for a change from old that is not allowed.
func compatible(old, next *session.Tracking, prefixes []string) error {
	switch {
	case !next.Broadcast && len(prefixes) > 0:
		return errPrefixAlone
	case old != nil && old.Broadcast != next.Broadcast:
		return errSwitchBroadcast
	case next.Broadcast && (next.OptIn || next.OptOut):
		return errOptBroadcast
	case next.OptIn && next.OptOut:
		return errOptBoth
	case old != nil && (next.OptIn && old.OptOut || next.OptOut && old.OptIn):
		return errSwitchOpt
	}
	p, other, had, found := old.Overlap(prefixes)
	switch {
	case had:
		return errPrefixOverlaps(p, other)
	case found:
		return errPrefixesOverlap(p, other)
	}
	return nil
}

var clientCaching = session.Command{
	Spec: command.Spec{
		Name: "caching", Group: command.GroupConnection, Since: "6.0.0",
		Complexity: "O(1)",
		Summary:    "Says whether the keys of the next command are tracked.",
		Arity:      3,
		Flags:      command.AllowBusy | command.NoScript | command.Loading | command.Stale | command.SentinelToo,
		Args:       []command.Arg{command.OneOf("mode", command.Token("yes", "YES"), command.Token("no", "NO"))},
	},
	Run: caching,
}

func caching(c *session.Call) error {
	t := c.Client.Tracking
	switch {
	case t == nil:
		return errCachingMode
	case c.Is(2, "yes") && !t.OptIn:
		return errCachingYes
	case c.Is(2, "no") && !t.OptOut:
		return errCachingNo
	case !c.Is(2, "yes") && !c.Is(2, "no"):
		return session.ErrSyntax
	}
	t.Caching = true
	c.Reply.OK()
	return nil
}
