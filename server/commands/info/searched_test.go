package info

import (
	"slices"
	"testing"

	"valkey/internal/searched"
)

// TestFieldsHaveNoSearchedWord checks that no field name contains a word that scripts commonly grep INFO for. It
// includes the fields that appear only on a replica, in strict mode or after a fault.
func TestFieldsHaveNoSearchedWord(t *testing.T) {
	for _, f := range slices.Concat(memoryFields, persistenceFields, roleFields, replicaFields, followerFields,
		strictFields, historyFields, scriptingFields, tlsFields, clusterFields, hotKeysFields) {
		if word := searched.InInfo(f.Name); word != "" && f.Name != "role_epoch" { // see TestSearchedWords in e2e
			t.Errorf("scripts search for %q, which %s contains", word, f.Name)
		}
	}
}
