//go:build !amd64

package fastclock

// cycles stands still, so the system's clock is read every time.
func cycles() uint64 { return 0 }
