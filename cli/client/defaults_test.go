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
	target = Local()
	if err := target.ReadDefaults(); err == nil {
		t.Error("a word is taken for a port")
	}
}

// A URL that a container platform has put into VALKEYCLI_PORT is ignored if the command line names the host. A mistyped
// port is an error, as the command would otherwise reach the wrong server.
func TestAServerThatIsNamedIgnoresAServiceLink(t *testing.T) {
	t.Setenv("VALKEYCLI_HOST", "other.example")
	for variable, want := range map[string]string{
		"tcp://10.0.0.1:7000": "db.example:6379", "6380": "db.example:6380", "six": "",
	} {
		t.Setenv("VALKEYCLI_PORT", variable)
		for _, argv := range [][]string{{"-h", "db.example"}, {"-u", "valkey://db.example"}} {
			target := Local()
			if _, err := Options(func(t *Target) *Target { return t }).Parse(&target, argv); err != nil {
				t.Fatal(err)
			}
			if err := target.ReadDefaults(); (err != nil) != (want == "") || err == nil && target.Address() != want {
				t.Errorf("%v with %s: the server is %s: %v", argv, variable, target.Address(), err)
			}
		}
	}
}
