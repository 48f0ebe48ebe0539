package front

import "time"

// drain is called once, when a drain begins. Kept sessions run on until Serve closes them at its end.
func (k *keeper) drain(time.Duration) {}
