package sentinels

import "testing"

func TestOnlyAReplicaOutsideTheSetCatchesUp(t *testing.T) {
	v := wholeFleet()
	v.primary["sync-members"] = "a:1,b:1"
	v.servers[0].info = Row{
		"master_repl_offset": "100", "connected_slaves": "2",
		"slave0": "ip=b,port=1,offset=90", "slave1": "ip=c,port=1,offset=70",
	}
	for _, s := range v.servers[1:] {
		s.info["master_link_status"], s.info["slave_priority"] = "up", "100"
	}
	if got := v.returning(); len(got) != 1 || got[0].Address != "c:1" || got[0].Bytes != 30 {
		t.Errorf("%+v", got)
	}
}
