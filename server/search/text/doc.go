// Package text is the full-text index of a schema: which documents have which words, in which fields and where.
//
//	dictionary: word ──► posting (one for each field that has the word) ──► blocks of sorted documents
//	document ──► record: its postings, each with the positions of the word
//
// A query first combines the postings' documents as bitmaps. If it has phrases, SLOP or INORDER, it then reads the
// positions in the records of the remaining documents. A record also lists the postings from which a deleted document
// must be removed.
//
// Scores come from the records too: each holds a document's length and the frequency of each of its words. So postings
// hold nothing but document ids, and ranking reads one record for each match.
//
// Words are stored as written, after case folding. Two more dictionaries map stems and reversed words to them. All of
// this lives in an arena outside the Go heap.
//
// Set, Delete and Close need exclusive access to an Index. All other methods may run concurrently.
package text
