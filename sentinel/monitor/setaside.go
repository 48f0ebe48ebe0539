package monitor

import (
	"strconv"
	"strings"

	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

// setAside warns of servers that have set data aside (saved a copy on disk before it was replaced), or that refuse a
// full sync because they cannot. A server that is down is judged by its last INFO, since its copies are still on its
// disk.
func setAside(f *observe.Fleet) (list []warning.Warning) {
	var kept, blocked []string
	for s := range f.Visible {
		p := &s.Profile
		if p.KeptItems == 0 && p.KeptObstacle == "" {
			continue
		}
		name := f.Shown(s.Addr).String()
		if p.KeptItems > 0 {
			finding := name + " has set-aside/" + p.KeptLatest + " (" + strings.TrimSuffix(p.KeptWhy, ".") + ")"
			if p.KeptItems > 1 {
				finding += " and " + strconv.FormatUint(p.KeptItems-1, 10) + " earlier"
			}
			kept = append(kept, finding)
		}
		if p.KeptObstacle != "" && present(s) {
			blocked = append(blocked, name+" ("+p.KeptObstacle+")")
		}
	}
	for _, w := range [...]warning.Warning{ifAny(warning.CannotSetAside, blocked), ifAny(warning.SetAside, kept)} {
		if w.Found() {
			list = append(list, w)
		}
	}
	return list
}
