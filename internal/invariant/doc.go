// Package invariant has assertions that are active under `-tags invariants` and cost nothing otherwise.
//
// Wrap a check that computes something in `if invariant.Enabled`, so that the compiler drops it entirely.
package invariant
