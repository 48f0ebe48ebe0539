package clients

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/integer"
)

// Hello is the command HELLO.
var Hello = session.Command{
	Spec: command.Spec{
		Name: "hello", Group: command.GroupConnection, Since: "6.0.0",
		Complexity: "O(1)",
		Summary:    "Agrees on a protocol version, and logs in and names the connection if wanted.",
		Arity:      -1,
		Flags: command.NoScript | command.Loading | command.Stale | command.Fast | command.NoAuth |
			command.SentinelToo | command.AllowBusy,
		Args: []command.Arg{
			command.Block("arguments",
				command.Int("protover"),
				command.Block("auth", command.Str("username"), command.Str("password")).Tok("AUTH").Opt(),
				command.Str("clientname").Tok("SETNAME").Opt()).Opt(),
		},
		History: []command.Change{
			{Version: "8.1.0", Text: "Replies with `availability_zone` if that is configured."},
			{Version: "6.2.0", Text: "The version may be left out, to learn about the connection only."},
		},
	},
	Run: hello,
}

// helloOptions holds HELLO's parsed arguments. None is applied until all have been parsed.
type helloOptions struct {
	// protocol is 0 to keep the current version.
	protocol       int
	user, password []byte
	name           []byte
}

func hello(c *session.Call) error {
	if k := c.Client.Kept; k != nil {
		k.KnowsHello = true
	}
	o, err := parseHello(c)
	if err != nil {
		return err
	}
	if o.user != nil {
		if err := logIn(c, o.user, o.password); err != nil || c.Client.Block != nil {
			return err
		}
	}
	if !c.Client.Authenticated {
		return errHelloAuth
	}
	if o.name != nil {
		c.Client.Name = string(o.name)
	}
	if o.protocol != 0 {
		c.Reply.Proto = o.protocol
	}
	writeHello(c)
	return nil
}

func parseHello(c *session.Call) (o helloOptions, err error) {
	// Redact first, so that an error in an earlier argument cannot expose the password.
	for i := range c.Argv {
		if c.Is(i, "auth") {
			c.Redact(i + 1)
			c.Redact(i + 2)
		}
	}
	if len(c.Argv) > 1 {
		n, ok := integer.Parse(c.Argv[1])
		if !ok {
			return o, errProtocolNumber
		}
		if n != 2 && n != 3 {
			return o, errProtocol
		}
		o.protocol = int(n)
	}
	for i := 2; i < len(c.Argv); i++ {
		more := len(c.Argv) - 1 - i
		switch {
		case c.Is(i, "auth") && more >= 2:
			o.user, o.password = c.Argv[i+1], c.Argv[i+2]
			i += 2
		case c.Is(i, "setname") && more >= 1:
			i++
			o.name = c.Argv[i]
			if !printable(o.name) {
				return o, errName
			}
		default:
			return o, errHelloOption(c.Argv[i])
		}
	}
	return o, nil
}

// writeHello writes HELLO's reply, which describes the server and the connection.
func writeHello(c *session.Call) {
	facts := c.Front.Host.Facts()
	server, version := "valkey", facts.Version
	if c.Front.Config.ExtendedRedisCompatibility {
		server, version = "redis", session.RedisVersion
	}
	zone := c.Front.Config.AvailabilityZone
	w := c.Reply
	role := c.Front.Owner.Role()
	n := 6
	if role != "" {
		n++
	}
	if zone != "" {
		n++
	}
	w.Map(n)
	w.BulkString("server")
	w.BulkString(server)
	w.BulkString("version")
	w.BulkString(version)
	w.BulkString("proto")
	w.Int(int64(w.Proto))
	w.BulkString("id")
	w.Int(int64(c.Client.ID))
	w.BulkString("mode")
	w.BulkString(facts.Mode)
	if role != "" {
		w.BulkString("role")
		w.BulkString(role)
	}
	w.BulkString("modules")
	session.WriteModules(w, c.Front.Modules())
	if zone != "" {
		w.BulkString("availability_zone")
		w.BulkString(zone)
	}
}
