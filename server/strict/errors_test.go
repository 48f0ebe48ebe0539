package strict

import (
	"testing"

	"valkey/internal/searched"
	"valkey/server/engine"
)

// TestObstaclesHaveNoSearchedWord checks that the texts of INFO's sync_obstacle contain no word that scripts grep INFO
// for.
func TestObstaclesHaveNoSearchedWord(t *testing.T) {
	for _, err := range []error{errNoSentinel, errFewReplicas, errSmallSet, errNoLease, engine.ErrNoSet} {
		if word := searched.InInfo(err.Error()); word != "" {
			t.Errorf("scripts search for %q, which is in: %v", word, err)
		}
	}
}
