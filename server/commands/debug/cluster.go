package debug

import (
	"strings"

	"valkey/server/cluster/routing"
	"valkey/server/engine"
)

// impair returns a handler that passes its integer argument to set, to inject a fault into the cluster bus. Without a
// bus the handler only replies OK.
func impair(set func(f *routing.Faults, n int64)) func(*engine.Call) error {
	return func(c *engine.Call) error {
		n, err := c.Int(2)
		if err != nil {
			return err
		}
		if bus := routing.BusOf(c.Server); bus != nil {
			bus.Impair(func(f *routing.Faults) { set(f, n) })
		}
		c.Reply.OK()
		return nil
	}
}

func dropPackets(f *routing.Faults, n int64)    { f.DropType = int(n) }
func closeOnDrop(f *routing.Faults, n int64)    { f.CloseOnDrop = n != 0 }
func noRandomPing(f *routing.Faults, n int64)   { f.NoRandomPing = n != 0 }
func noReconnection(f *routing.Faults, n int64) { f.NoReconnection = n != 0 }

func killLinks(c *engine.Call) error {
	to := c.Is(3, "to") || c.Is(3, "all")
	from := c.Is(3, "from") || c.Is(3, "all")
	id := string(c.Argv[4])
	bus := routing.BusOf(c.Server)
	switch {
	case !c.Is(2, "kill"):
		return c.ErrSubcommandSyntax()
	case bus == nil:
		return errLinksStandalone
	case !to && !from:
		return errLinkDirection(c.Argv[3])
	case c.Is(4, "all"):
		id = ""
	case !strings.Contains("\n"+bus.Report().Describe("", routing.AddressesOf(c).Client), "\n"+id+" "):
		// The id is looked up in the CLUSTER NODES text, which also lists nodes that are still in a handshake.
		return errLinkNode(c.Argv[4])
	}
	bus.KillLinks(id, to, from)
	c.Reply.OK()
	return nil
}
