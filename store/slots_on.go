//go:build slots

package store

// slotsAlways makes every store partition its keys by slot, so that the tests can be run in that mode too.
const slotsAlways = true
