package debug

import (
	"valkey/server/cluster/routing"
	"valkey/server/cluster/slotjob"
	"valkey/server/engine"
)

func impairMigrations(c *engine.Call) error {
	pause := c.Is(2, "prevent-pause")
	if !pause && !c.Is(2, "prevent-failover") {
		return c.ErrSubcommandSyntax()
	}
	n, err := c.Int(3)
	if err != nil {
		return err
	}
	if mover := routing.MoverOf(c.Server); mover != nil {
		mover.Impair(func(f *slotjob.Faults) {
			if pause {
				f.PreventPause = n != 0
			} else {
				f.PreventFailover = n != 0
			}
		})
	}
	c.Reply.OK()
	return nil
}
