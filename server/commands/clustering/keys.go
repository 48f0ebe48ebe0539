package clustering

import (
	"valkey/internal/slot"
	"valkey/server/commands/args"
	"valkey/server/engine"
	"valkey/store"
)

func isSlot(n int64) bool { return n >= 0 && n < slot.Count }

func countKeysInSlot(c *engine.Call) error {
	n, err := c.Int(2)
	if err != nil {
		return err
	}
	if !isSlot(n) {
		return errCountSlot
	}
	c.Reply.Int(int64(c.DB.SlotLen(int(n))))
	return nil
}

// getKeysInSlot lists expired keys too, so that a migration, which deletes them, can empty the slot.
func getKeysInSlot(c *engine.Call) error {
	n, err := c.Int(2)
	if err != nil {
		return err
	}
	count, err := c.Int(3)
	if err != nil {
		return err
	}
	if !isSlot(n) || count < 0 {
		return errSlotOrCount
	}
	left := int(min(count, int64(c.DB.SlotLen(int(n)))))
	c.Reply.Array(left)
	emit := func(en store.Entry) {
		if left > 0 {
			c.Reply.Bulk(en.Key())
			left--
		}
	}
	for cursor := uint64(0); left > 0; {
		cursor = c.DB.ScanSlot(int(n), cursor, emit)
	}
	return nil
}

func flushSlot(c *engine.Call) error {
	n, err := args.Slot(c.Argv[2])
	if err != nil {
		return err
	}
	if len(c.Argv) == 4 && !c.Is(3, "async") && !c.Is(3, "sync") {
		return engine.ErrSyntax
	}
	c.FlushSlot(n, len(c.Argv) == 4 && c.Is(3, "async") || len(c.Argv) != 4 && c.Config.LazyfreeLazyUserFlush)
	c.Reply.OK()
	return nil
}
