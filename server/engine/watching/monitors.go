package watching

import (
	"slices"
	"strconv"

	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/server/engine/observe"
)

// Monitors are the clients in MONITOR mode.
type Monitors struct {
	front     *session.Front
	observers *observe.List
	// clients are exactly the clients that have IsMonitor set.
	clients []*session.Client
}

// NewMonitors returns an empty list.
func NewMonitors(front *session.Front, observers *observe.List) *Monitors {
	return &Monitors{front: front, observers: observers}
}

// Any reports whether a client is in MONITOR mode.
func (m *Monitors) Any() bool { return len(m.clients) > 0 }

// Add puts a client into MONITOR mode.
func (m *Monitors) Add(cl *session.Client) {
	cl.IsMonitor = true
	m.clients = append(m.clients, cl)
}

// Remove ends a client's MONITOR mode, if it is in that mode.
func (m *Monitors) Remove(cl *session.Client) {
	if cl.IsMonitor {
		cl.IsMonitor = false
		m.clients = slices.DeleteFunc(m.clients, func(o *session.Client) bool { return o == cl })
	}
}

// Feed shows a command to the monitors: time, database, address, and each argument quoted.
func (m *Monitors) Feed(c *session.Call, inScript bool) {
	nowUs := m.front.Clocks().WallUs()
	line := strconv.AppendInt([]byte{'+'}, nowUs/1e6, 10)
	line = append(line, '.')
	micros := strconv.Itoa(int(nowUs % 1e6))
	line = append(append(line, "000000"[len(micros):]...), micros...)
	line = append(line, " ["...)
	line = strconv.AppendInt(line, int64(c.Client.DB), 10)
	line = append(line, ' ')
	if inScript {
		line = append(line, "lua"...)
	}
	if c.Client.Link != nil {
		if c.Client.Link.IsUnix() {
			line = append(line, "unix:"...)
		}
		line = append(line, c.Client.Link.Remote()...)
	}
	line = append(line, ']')
	for i, a := range c.Argv {
		line = append(line, ' ')
		if c.Redacted(i) {
			line = append(line, `"(redacted)"`...)
			continue
		}
		line = resp.AppendQuoted(line, a)
	}
	line = append(line, "\r\n"...)
	for _, cl := range m.clients {
		if cl.Silenced() || cl.CloseAfter {
			continue
		}
		m.observers.Pushing(cl)
		cl.Push(line)
		m.front.OutputGrew(cl)
	}
}
