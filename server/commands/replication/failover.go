package replication

import (
	"valkey/frontend/command"
	"valkey/server/engine"
)

// Failover hands the role of the primary to a replica.
var Failover = engine.Command{
	Spec: command.Spec{
		Name: "failover", Group: command.GroupServer, Since: "6.2.0",
		Complexity: "O(1)",
		Summary:    "Hands the primary's role to a replica once the replica has every write.",
		Arity:      -1,
		Flags:      command.Admin | command.NoScript | command.Stale,
		Args: []command.Arg{
			command.Block("target", command.Str("host"), command.Int("port"), command.Token("force", "FORCE").Opt()).
				Tok("TO").Opt(),
			command.Token("abort", "ABORT").Opt(),
			command.Int("milliseconds").Tok("TIMEOUT").Opt(),
		},
	},
	Run: standaloneOnly(failover, errFailoverInCluster),
}

func failover(c *engine.Call) error {
	if len(c.Argv) == 2 && c.Is(1, "abort") {
		if err := c.Server.Topology.AbortFailover(); err != nil {
			return err
		}
		c.Reply.OK()
		return nil
	}
	o, err := failoverOptions(c)
	if err != nil {
		return err
	}
	if err := c.Server.Topology.Failover(o); err != nil {
		return err
	}
	c.Reply.OK()
	return nil
}

func failoverOptions(c *engine.Call) (o engine.FailoverOptions, err error) {
	for i := 1; i < len(c.Argv); i++ {
		left := len(c.Argv) - i - 1
		switch {
		case c.Is(i, "timeout") && left >= 1 && o.TimeoutMs == 0:
			if o.TimeoutMs, err = c.Int(i + 1); err != nil {
				return o, err
			}
			if o.TimeoutMs <= 0 {
				return o, errFailoverTimeout
			}
			i++
		case c.Is(i, "to") && left >= 2 && o.Host == "":
			port, err := c.Int(i + 2)
			if err != nil {
				return o, err
			}
			o.Host, o.Port = string(c.Argv[i+1]), int(port)
			i += 2
		case c.Is(i, "force") && !o.Force:
			o.Force = true
		default:
			return o, engine.ErrSyntax
		}
	}
	return o, nil
}

// standaloneOnly wraps run so that it fails with refusal in a cluster without sentinels, whose nodes decide their roles
// among themselves.
func standaloneOnly(run func(*engine.Call) error, refusal error) func(*engine.Call) error {
	return func(c *engine.Call) error {
		if c.Config.ElectingCluster() {
			return refusal
		}
		return run(c)
	}
}
