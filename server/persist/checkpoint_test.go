package persist

import (
	"testing"

	"valkey/configs"
	"valkey/server/repl"
)

// TestNoPlace: data that was dropped to make room for a copy is no place in the history that it had, whoever saves it
// before the copy is complete. A replica that started with such a file would go on without what is missing.
func TestNoPlace(t *testing.T) {
	s := &Storage{server: &server{config: configs.New(), history: repl.New(repl.NewID(), 1<<20)}}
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
