package lua_test

import (
	"testing"

	"valkey/server/lua"
)

// TestRenew checks that Renew leaves nothing of a table whose array and hash parts had grown.
func TestRenew(t *testing.T) {
	s := serverState()
	for _, size := range []int{0, 1, 5, 100} {
		used := s.NewTable(3, 0)
		used.SetReadOnly(true)
		used.SetMetatable(s.NewTable(0, 0))
		for i := range size {
			used.SetInt(i+1, lua.Int(i))
			used.Set(s.NewString(string(rune('a'+i))), lua.Int(i))
		}
		used.Renew(2)
		if k, _, _ := used.Walk(0); !k.IsNil() || used.Metatable() != nil || used.ReadOnly() {
			t.Errorf("%d: something is left", size)
		}
		for i := range 40 {
			used.SetInt(i+1, lua.Int(i))
			if used.Len() != i+1 {
				t.Fatalf("%d: the length is %d after %d elements", size, used.Len(), i+1)
			}
		}
	}
}
