package debug

import (
	"strconv"
	"time"

	"valkey/server/engine"
)

// reload saves the data set and loads it back.
func reload(c *engine.Call) error {
	r := engine.Reload{Save: true, Flush: true}
	for i := 2; i < len(c.Argv); i++ {
		switch {
		case c.Is(i, "merge"):
			r.Merge = true
		case c.Is(i, "noflush"):
			r.Flush = false
		case c.Is(i, "nosave"):
			r.Save = false
		default:
			return engine.ErrReloadOption
		}
	}
	err := c.Server.Debug.Reload(r)
	c.DataReplaced()
	if err != nil {
		return err
	}
	c.Reply.OK()
	return nil
}

// loadLog handles DEBUG LOADAOF. It records no effect, so that the command itself is not appended to the AOF.
func loadLog(c *engine.Call) error {
	c.NoEffect()
	err := c.Server.Debug.LoadLog()
	c.DataReplaced()
	if err != nil {
		return err
	}
	c.Reply.OK()
	return nil
}

func slowLog(c *engine.Call) error {
	us, err := strconv.Atoi(string(c.Argv[2]))
	if err != nil {
		us = 0 // Text that is not a number counts as 0.
	}
	c.Server.Debug.SlowLog(min(max(time.Duration(us)*time.Microsecond, 0), sleepMax*time.Second))
	c.Reply.OK()
	return nil
}
