package clustering

import (
	"strconv"

	"valkey/frontend/session"
	"valkey/internal/integer"
	"valkey/server/cluster/routing"
	"valkey/server/cluster/topology"
	"valkey/server/commands/args"
	"valkey/server/engine"
)

// orders maps the subcommands that need the cluster bus, and so cluster mode, to their handlers.
var orders = map[string]func(*engine.Call) error{
	"meet":                  meet,
	"addslots":              changeSlots(topology.AddSlots, 1),
	"addslotsrange":         changeSlots(topology.AddSlots, 2),
	"delslots":              changeSlots(topology.DelSlots, 1),
	"delslotsrange":         changeSlots(topology.DelSlots, 2),
	"flushslots":            flushSlots,
	"setslot":               setSlot,
	"replicate":             replicate,
	"failover":              failover,
	"forget":                forget,
	"reset":                 reset,
	"set-config-epoch":      setConfigEpoch,
	"bumpepoch":             bumpEpoch,
	"saveconfig":            saveConfig,
	"nodes":                 listNodes,
	"replicas":              listReplicas,
	"slaves":                listReplicas,
	"info":                  clusterInfo,
	"links":                 listLinks,
	"count-failure-reports": countFailureReports,
}

const (
	busPortOffset = 10000
	portMax       = 65535
)

func order(c *engine.Call, o topology.Order) error {
	if err := routing.BusOf(c.Server).Order(o); err != nil {
		return err
	}
	c.Reply.OK()
	return nil
}

func meet(c *engine.Call) error {
	if len(c.Argv) > 5 {
		return c.ErrSubcommandSyntax()
	}
	port, ok := integer.Parse(c.Argv[3])
	switch {
	case !ok:
		return errBasePort(c.Argv[3])
	case port <= 0 || port > portMax:
		return errPortRange
	}
	bus := port + busPortOffset
	if len(c.Argv) == 5 {
		if bus, ok = integer.Parse(c.Argv[4]); !ok {
			return errBusPort(c.Argv[4])
		}
	}
	if bus <= 0 || bus > portMax {
		return errBusPortRange
	}
	return order(c, topology.Order{Verb: topology.Meet, IP: string(c.Argv[2]), Port: int(port), BusPort: int(bus)})
}

// changeSlots makes the handler for a list of single slots (width 1) or of ranges (width 2).
func changeSlots(verb topology.Verb, width int) func(*engine.Call) error {
	return func(c *engine.Call) error {
		if len(c.Argv)%width != 0 {
			return session.ErrArity(c.Cmd)
		}
		bounds := make([]int, len(c.Argv)-2)
		for i := range bounds {
			var err error
			if bounds[i], err = args.Slot(c.Argv[i+2]); err != nil {
				return err
			}
		}
		var set topology.Slots
		view := routing.BusOf(c.Server).Report().View()
		for i := 0; i < len(bounds); i += width {
			first, last := bounds[i], bounds[i+width-1]
			if first > last {
				return errBackwardRange(first, last)
			}
			for n := first; n <= last; n++ {
				switch {
				case verb == topology.AddSlots && view.Owner(n) != nil:
					return errSlotIs(n, "is already busy")
				case verb == topology.DelSlots && view.Owner(n) == nil:
					return errSlotIs(n, "is already unassigned")
				case set.Has(n):
					return errSlotIs(n, "specified multiple times")
				}
				set.Add(n)
			}
		}
		return order(c, topology.Order{Verb: verb, Slots: &set})
	}
}

func holdsKeys(c *engine.Call) bool {
	for db := range c.Store.Each {
		if db.Len() > 0 {
			return true
		}
	}
	return false
}

func flushSlots(c *engine.Call) error {
	return order(c, topology.Order{Verb: topology.FlushSlots, HasKeys: holdsKeys(c)})
}

func replicate(c *engine.Call) error {
	switch {
	case len(c.Argv) == 3:
		return order(c, topology.Order{Verb: topology.Replicate, ID: string(c.Argv[2]), HasKeys: holdsKeys(c)})
	case len(c.Argv) > 4:
		return c.ErrSubcommandSyntax()
	case c.Is(2, "no") && c.Is(3, "one"):
		return order(c, topology.Order{Verb: topology.ReplicateNoOne})
	}
	return engine.ErrSyntax
}

func failover(c *engine.Call) error {
	o := topology.Order{Verb: topology.Failover}
	for i := 2; i < len(c.Argv); i++ {
		switch {
		case c.Is(i, "takeover"):
			o.Verb = topology.Takeover
		case c.Is(i, "force"):
			o.Verb = max(o.Verb, topology.ForceFailover)
		case c.Is(i, "replicaid") && c.Client.Replays && i+1 < len(c.Argv):
			// A primary that is shutting down uses REPLICAID to name the replica that should take over.
			i++
			o.ID = string(c.Argv[i])
		default:
			return engine.ErrSyntax
		}
	}
	if o.ID != "" && o.ID != routing.BusOf(c.Server).Report().View().Myself.ID {
		c.Reply.OK()
		return nil
	}
	o.FromPrimary = c.Client.Replays
	return order(c, o)
}

func forget(c *engine.Call) error {
	return order(c, topology.Order{Verb: topology.Forget, ID: string(c.Argv[2])})
}

func reset(c *engine.Call) error {
	o := topology.Order{Verb: topology.SoftReset, HasKeys: holdsKeys(c)}
	switch {
	case len(c.Argv) > 3:
		return c.ErrSubcommandSyntax()
	case len(c.Argv) == 2 || c.Is(2, "soft"):
	case c.Is(2, "hard"):
		o.Verb = topology.HardReset
	default:
		return engine.ErrSyntax
	}
	return order(c, o)
}

func setConfigEpoch(c *engine.Call) error {
	epoch, err := c.Int(2)
	if err != nil {
		return err
	}
	if epoch < 0 {
		return errConfigEpoch(epoch)
	}
	return order(c, topology.Order{Verb: topology.SetConfigEpoch, Epoch: uint64(epoch)})
}

func bumpEpoch(c *engine.Call) error {
	report := routing.BusOf(c.Server).Report()
	before := report.ConfigEpoch()
	if err := routing.BusOf(c.Server).Order(topology.Order{Verb: topology.BumpEpoch}); err != nil {
		return err
	}
	word := "BUMPED "
	if report.ConfigEpoch() == before {
		word = "STILL "
	}
	c.Reply.Simple(word + strconv.FormatUint(report.ConfigEpoch(), 10))
	return nil
}

func saveConfig(c *engine.Call) error {
	if err := routing.BusOf(c.Server).SaveNodes(); err != nil {
		return errSavingNodes(err)
	}
	c.Reply.OK()
	return nil
}
