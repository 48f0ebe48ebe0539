package tasks

import (
	"maps"
	"testing"

	"valkey/cli/remote"
	"valkey/cli/sentinels"
)

func TestEveryWitnessMustSeeACandidate(t *testing.T) {
	type row = sentinels.Row
	seeing := func(record, changes row) view {
		replica := row{"ip": "::2", "port": "1", "runid": "new", "flags": "slave", "master-link-status": "ok"}
		maps.Copy(replica, changes)
		return view{asked: &remote.Node{}, record: record, replicaRows: []row{{"runid": "other"}, replica}}
	}
	strict := func(members string) row { return row{"min-sync-replicas": "1", "sync-members": members} }
	for name, c := range map[string]struct {
		second view
		fit    bool
	}{
		"in sync":                    {seeing(nil, nil), true},
		"its predecessor":            {seeing(nil, row{"runid": "old"}), false},
		"out of reach":               {seeing(nil, row{"flags": "slave,disconnected"}), false},
		"not linked":                 {seeing(nil, row{"master-link-status": "err"}), false},
		"in the set":                 {seeing(strict("[::1]:1,[::2]:1"), nil), true},
		"outside the set":            {seeing(strict("[::1]:1,[::3]:1"), nil), false},
		"kept out by its priority":   {seeing(strict("[::1]:1,[::3]:1"), row{"slave-priority": "0"}), true},
		"in a full set, by its name": {seeing(strict("a:1,b:1,c:1"), nil), true},
	} {
		if err := (witnesses{seeing(nil, nil), c.second}).checkCandidate("new"); (err == nil) != c.fit {
			t.Errorf("%s: %v", name, err)
		}
	}
}
