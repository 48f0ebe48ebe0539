package sentinels

import (
	"net"
	"slices"
	"strings"

	"valkey/frontend/rejoin"
)

// returning is a server on its way back. It is part of `status --json`.
type returning struct {
	Address string `json:"address"`
	rejoin.Progress
}

// returning lists the servers that are on their way back, and is never nil.
func (v *survey) returning() []returning {
	all := []returning{}
	for _, s := range v.servers {
		if p := rejoin.Of(rejoin.Info(s.info), v.standing(s.record)); p.Stage != "" {
			all = append(all, returning{s.record.Addr(), p})
		}
	}
	return all
}

func (v *survey) standing(server Row) rejoin.Standing {
	primary, members := v.servers[0].info, v.primary["sync-members"]
	isMember := slices.Contains(strings.Split(members, ","), net.JoinHostPort(server["ip"], server["port"]))
	for _, r := range primary.Replicas() {
		if r.Addr() == server.Addr() {
			return rejoin.Standing{
				State: r["state"], Offset: primary.Int("master_repl_offset"), Acknowledged: r.Int("offset"),
				Outside: members != "" && !isMember,
			}
		}
	}
	return rejoin.Standing{}
}
