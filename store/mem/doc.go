// Package mem is the memory that holds the data set: an arena outside the Go heap, so that the garbage collector
// neither scans nor moves nor counts it.
//
// An Arena reserves one contiguous address range up front and hands out pieces of it as Refs: offsets in units of 8
// bytes, which fit into 40 bits and mean the same wherever they are stored. Growth therefore copies nothing. A span is
// a run of pages, and a slab is a span divided into objects of one size class.
//
//	≤ 1 KiB     slabs of one size class each, classes 8 bytes apart
//	≤ 32 KiB    slabs too, classes at most 6.25 % apart
//	larger      one span for each allocation
//
// Pages come from free spans (merged with their neighbours when freed), then from the top: the start of the never-used
// pages, which are committed (made accessible) as it rises. Freed pages stay resident ("dirty") until Release returns
// them to the system ("clean"), a bounded amount at a time.
//
// An Arena belongs to one goroutine at a time; only Prefault may run concurrently. All unsafe code of the store is in
// this package and starts from one base pointer. Start with arena.go, then slab.go and span.go.
package mem
