// Package vector finds the nearest neighbours of a vector among those of documents, exactly (FLAT) or through a
// hierarchical navigable small world graph (HNSW; Malkov and Yashunin, 2018).
//
// Each vector is stored in a node, a row of one array outside the Go heap. Distances are computed four rows at a time
// while the next four are prefetched, since a search waits for memory rather than for arithmetic. An HNSW index may
// keep its vectors rounded to 16 bits (row.go). The caller then computes exact distances for the few hits from the
// original vectors.
//
// A new vector waits in a flat table, where queries scan it, until Link moves it into the graph. So a write costs only
// a copy, and answers are complete while a graph is being built. A FLAT index is that table alone.
//
// A deleted node of a graph stays as a tombstone: searches walk through it and never return it. The next insert reuses
// the node, after linking its neighbours to each other. When three nodes in four are tombstones, Link moves the live
// ones back to the flat table, frees the graph and builds a new one.
//
// A query runs by the cheapest of three plans (plan.go): a scan of the matching vectors, a walk through the graph, or a
// bridging walk, which steps over the nodes that do not match without computing their distances (ACORN-1; Patel et al.,
// 2024). A walk that turns out to cost more than the scan, or finds too little, is abandoned for the scan. A range
// query (within.go) repeats the same search with a growing number of neighbours.
//
// Set, Delete, Link and Close need exclusive access to an Index. All other methods may run concurrently.
package vector
