package netloop

import (
	"testing"
	"unsafe"
)

// Ten thousand idle clients should take little memory. Besides its Conn, each costs only its address and a slot in
// Loop.conns.
func TestIdleConnectionIsSmall(t *testing.T) {
	if n := unsafe.Sizeof(Conn{}); n > 416 {
		t.Errorf("a connection takes %d bytes", n)
	}
}
