//go:build race

package mem

// reserveDefault is small enough under the race detector for hundreds of arenas in one process. Whenever the detector
// needs more memory, it maps addresses from 32 TiB on, overwriting whatever is there.
const reserveDefault = 1 << 36
