package admin_test

import (
	"strings"
	"testing"

	"valkey/configs"
	"valkey/server/commands/admin"
	"valkey/server/engine/enginetest"
)

func TestModulesAreRefusedWithAReason(t *testing.T) {
	s := enginetest.New(t, admin.Commands)
	s.Config.EnableModuleCommand = configs.ProtectedYes
	for call, want := range map[string]string{
		"LOAD /a.so": "built-in modules are json",
		"LOADEX /usr/lib/libjson.so CONFIG a b ARGS": "'loadmodule json'",
		"UNLOAD lua": "can't unload",
		"UNLOAD a":   "no such module",
	} {
		if got := s.Do(append([]string{"MODULE"}, strings.Fields(call)...)...); !strings.Contains(got, want) {
			t.Errorf("MODULE %s: %s", call, got)
		}
	}
}
