//go:build !slots

package store

// slotsAlways is true only in test builds with the tag slots; see slots_on.go.
const slotsAlways = false
