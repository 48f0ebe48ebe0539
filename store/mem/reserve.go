//go:build !race

package mem

// reserveDefault is 1 TiB, an eighth of ReserveMax.
const reserveDefault = 1 << 40
