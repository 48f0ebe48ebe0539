package frontports

import (
	"net/netip"
	"testing"

	"valkey/protocol/checkin"
)

func TestClustersFrontPortIsRememberedUntilItCouldBeFoundStranded(t *testing.T) {
	report := checkin.Report{Port: from.Port(), Cluster: &checkin.Cluster{Version: 1}}
	for name, depart := range map[string]func(*Registry){
		"closed": func(r *Registry) { r.Forget(1) },
		"silent": func(r *Registry) { r.Review(scene, silenceMax+2) },
	} {
		var r Registry
		r.Note(1, from.Addr(), report, 1)
		depart(&r)
		r.Review(scene, departedFor)
		if len(r.All(nil)) != 0 || len(r.Departed(nil)) != 1 {
			t.Errorf("%s: %v report, and %v have departed", name, r.All(nil), r.Departed(nil))
		}
		if twice := r.Departed([]netip.AddrPort{from}); len(twice) > 0 {
			t.Errorf("%s: a stranded one has departed too", name)
		}
		r.Review(scene, departedFor+2)
		if r.HasDeparted() {
			t.Errorf("%s: it is never forgotten", name)
		}
	}
}

func TestFrontPortThatIsPlainOrBackHasNotDeparted(t *testing.T) {
	var r Registry
	r.Note(1, from.Addr(), checkin.Report{Port: 1}, 1)
	r.Forget(1)
	report := checkin.Report{Port: from.Port(), Cluster: &checkin.Cluster{Version: 1}}
	r.Note(2, from.Addr(), report, 1)
	r.Forget(2)
	r.Note(3, from.Addr(), report, 2)
	if departed := r.Departed(nil); len(departed) > 0 {
		t.Error(departed)
	}
}
