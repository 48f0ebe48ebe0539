// Package index is a hash table of references into a mem.Arena. It indexes the keys of a database, its keys with a
// deadline, and the members of big sorted sets (for which the index's State lies in the arena too).
//
// It uses linear hashing: it grows and shrinks by one bucket at a time, so no operation ever pays for a rehash. A
// bucket is one cache line: ten references of 40 bits, ten tags (8 bits of each hash), and a count. When it overflows,
// its last slot links to another bucket.
//
// The index knows only the 64-bit hash of an entry. The caller probes for candidates and compares keys itself, and
// supplies a function that recomputes an entry's hash when the index needs it, as in a split.
//
// # The order of a scan
//
// With 2^d buckets, bucket b holds the hashes whose low d bits are b. Read a hash's bits in reverse, and every bucket,
// for any d, is one interval of the reversed hashes; splitting a bucket halves its interval. A cursor is a boundary in
// that order: an element has been visited if and only if its reversed hash is below the reversed cursor (Visited). That
// holds while the table grows and shrinks, so an element that exists throughout a scan is returned at least once. It
// may be returned again if a merge has joined a visited bucket with the next. Snapshots rely on this order too.
//
// A Partitioned index is one or many such tables behind the same methods. In a cluster it holds the keys of a database,
// with one table per slot.
//
// An Index belongs to one goroutine at a time. Start with index.go, then split.go and scan.go.
package index
