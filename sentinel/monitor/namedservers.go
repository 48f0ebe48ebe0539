package monitor

import (
	"strings"

	"valkey/internal/hosts"
)

// namedServers lists the servers that clients know by a host name, each as host:port@runid. Front ports resolve these
// ahead of a failover.
func (w *watch) namedServers() string {
	f := w.fleet
	if !f.Global.AnnounceHostnames {
		return ""
	}
	var named []string
	for s := range f.Servers {
		if shown := f.Shown(s.Addr); hosts.IsName(shown.Host) && s.RunID != "" && !s.Hidden {
			named = append(named, shown.String()+"@"+s.RunID)
		}
	}
	return strings.Join(named, " ")
}
