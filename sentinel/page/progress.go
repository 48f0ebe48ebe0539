package page

import (
	"maps"
	"strings"

	"valkey/frontend/rejoin"
	"valkey/frontend/web"
)

// progress returns how far a returning server has come. listed are the replicas in the primary's INFO, and isOutside
// says that there is an in-sync set which lacks the server.
func (v *views) progress(r record, listed []web.Replica, isOutside bool) rejoin.Progress {
	if health := r.health(); health == down || health == notAnswering {
		return rejoin.Progress{} // Its last INFO is out of date.
	}
	var standing rejoin.Standing
	for _, l := range listed {
		if l.Host == r["ip"] && l.Port == r["port"] {
			standing = rejoin.Standing{State: l.State, Offset: l.Offset + l.LagBytes, Acknowledged: l.Offset, Outside: isOutside}
		}
	}
	for _, info := range v.infos {
		// A page of many fleets cannot afford to parse the INFO of all the servers that are well.
		mayReturn := isOutside || r.health() != up || strings.Contains(info.Text, "\nloading:1\r")
		if mayReturn && strings.Contains(info.Text, "run_id:"+r["runid"]+"\r") {
			return rejoin.Of(maps.Collect(web.InfoFields(info.Text)), standing)
		}
	}
	return rejoin.Progress{}
}
