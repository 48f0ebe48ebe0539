package store_test

import (
	"testing"

	"valkey/store"
	"valkey/store/kindtest"
)

// TestTwoKindsOfAType checks that NewKinds rejects kinds that conflict with each other.
func TestTwoKindsOfAType(t *testing.T) {
	toy := kindtest.Toy{}
	k, err := store.NewKinds([]store.Kind{toy})
	if err != nil {
		t.Fatal(err)
	}
	if kind, form, ok := k.ByForm(1, false); !ok || kind != store.Kind(toy) || form.Read == nil {
		t.Errorf("form 1: %v, %v", kind, ok)
	}
	if _, _, ok := k.ByForm(2, false); ok {
		t.Error("a form of no kind is found")
	}
	if _, err := store.NewKinds([]store.Kind{toy, toy}); err == nil {
		t.Error("two kinds of a type are taken")
	}
	if _, err := store.NewKinds([]store.Kind{text{}}); err == nil {
		t.Error("a second kind of strings is taken")
	}
	if _, err := store.NewKinds([]store.Kind{toy, set{}}); err == nil {
		t.Error("two kinds with a form are taken")
	}
}

type text struct{ kindtest.Toy }

func (text) Type() store.Type { return store.String }

type set struct{ kindtest.Toy }

func (set) Type() store.Type { return store.Set }
