package client

import "testing"

func TestEnvironmentNamesTheServer(t *testing.T) {
	t.Setenv("VALKEYCLI_HOST", "db.example")
	t.Setenv("VALKEYCLI_PORT", "6380")
	target := Local()
	if err := target.ReadDefaults(); err != nil || target.Address() != "db.example:6380" {
		t.Errorf("the server is %s: %v", target.Address(), err)
	}
	t.Setenv("VALKEYCLI_PORT", "six")
	if err := target.ReadDefaults(); err == nil {
		t.Error("a word is taken for a port")
	}
}
