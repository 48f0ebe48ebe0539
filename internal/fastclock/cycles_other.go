//go:build !amd64

package fastclock

// cycles always returns 0 on this architecture, so Clock reads the system clock every time.
func cycles() uint64 { return 0 }
