package debug

import (
	"math"

	"valkey/server/engine"
)

func restart(c *engine.Call) error {
	o := engine.ShutdownOptions{Now: true, Restart: true}
	if len(c.Argv) == 3 {
		delayMs, err := c.Int(2)
		if err != nil {
			return err
		}
		o.RestartDelayMs = min(max(delayMs, 0), math.MaxInt32)
	}
	if c.Config.File != "" && c.Server.Process.RewriteConfig(false) != nil {
		return errRestart
	}
	if waiting, err := c.Server.Process.Shutdown(o, " (DEBUG RESTART)"); waiting || err != nil {
		return errRestart
	}
	c.Client.CloseASAP = true // Like SHUTDOWN, close the connection without a reply.
	return nil
}
