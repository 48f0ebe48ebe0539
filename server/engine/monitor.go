package engine

import (
	"strconv"

	"valkey/frontend/resp"
)

// StartMonitor puts the calling client into MONITOR mode.
func (c *Call) StartMonitor() {
	c.Client.IsMonitor = true
	c.Monitors = append(c.Monitors, c.Client)
}

// feedMonitors shows a command to the clients in MONITOR mode: time, database, address, and each argument quoted.
func (e *Engine) feedMonitors(c *Call) {
	line := strconv.AppendInt([]byte{'+'}, e.NowUs()/1e6, 10)
	line = append(line, '.')
	micros := strconv.Itoa(int(e.NowUs() % 1e6))
	line = append(append(line, "000000"[len(micros):]...), micros...)
	line = append(line, " ["...)
	line = strconv.AppendInt(line, int64(c.Client.DB), 10)
	line = append(line, ' ')
	if c.script != nil {
		line = append(line, "lua"...)
	}
	if c.Client.Link != nil {
		if c.Client.Link.IsUnix() {
			line = append(line, "unix:"...)
		}
		line = append(line, c.Client.Link.Remote()...)
	}
	line = append(line, ']')
	for i, a := range c.Logged() {
		line = append(line, ' ')
		if c.Redacted(i) {
			line = append(line, `"(redacted)"`...)
			continue
		}
		line = resp.AppendQuoted(line, a)
	}
	line = append(line, "\r\n"...)
	for _, m := range e.Monitors {
		if m.Silenced() || m.CloseAfter {
			continue
		}
		if e.Barrier.on {
			e.Barrier.tell(m)
		}
		m.Push(line)
		e.OutputGrew(m)
	}
}
