// Package reclaim gives memory back: it expires keys, evicts keys above maxmemory, and compacts the arena. All work is
// done under the engine lock, in bounded slices.
package reclaim
