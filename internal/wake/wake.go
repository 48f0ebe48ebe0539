// Package wake wakes a goroutine that waits on a channel of capacity 1.
package wake

// Up signals c without blocking. Signals that the receiver has not taken yet count as one.
func Up(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
