package persist

import (
	"testing"

	"valkey/configs"
	"valkey/server/repl"
)

// TestNoPlace checks that a snapshot has no replication position once the data was dropped for a full sync that is
// still running. A replica that started from such a file would resume without the missing data.
func TestNoPlace(t *testing.T) {
	shared := &server{config: configs.New(), history: repl.New(repl.NewID(), 1<<20)}
	s := &Appender{Scheduler: &Scheduler{server: shared}}
	s.Jobs.server = s.server
	s.history.Adopt(repl.NewID(), 100, 3)
	if aux := s.Jobs.historyAux(); len(aux) != 3 || aux[0].Value != "3" || aux[2].Value != "100" {
		t.Errorf("%v", aux)
	}
	if p := s.position(); p.ID != s.history.ID() || p.Offset != 100 || p.DB != 3 {
		t.Errorf("%+v", p)
	}
	s.history.Stop()
	if aux := s.Jobs.historyAux(); aux != nil {
		t.Errorf("%v", aux)
	}
	if p := s.position(); p.ID != "" {
		t.Errorf("%+v", p)
	}
}
