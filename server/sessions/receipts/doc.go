// Package receipts has the rules by which a kept session's commands run exactly once through a crash
// (docs/adr/0025-receipts.md). It is pure.
//
// On a primary, each covered session has a Trail, which says when the session has an anchor and writes its receipts
// into a Message. Every server applies the same messages to its Table: the primary when a batch ends, and a replica
// before it runs that batch's effects. The table of a promoted replica answers a front port's keep.Recovery.
package receipts
