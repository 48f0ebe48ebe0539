// Package text is the full-text index of a schema: which documents have which words, in which fields and where.
//
//	dictionary: word ──► posting (one for each field that has the word) ──► blocks of sorted documents
//	document ──► record: its postings, each with the positions of the word
//
// A query first combines the postings' documents as bitmaps. If it has phrases, SLOP or INORDER, it then reads the
// positions in the records of the documents that are left. A record also names the postings to delete it from.
//
// Scores come from the records too: one has a document's length and the frequency of each of its words. So postings
// hold nothing but documents, and ranking costs one record for each match.
//
// Words are stored as written, after case folding. Two more dictionaries lead to them from their stems and from their
// reversals. All of it lies in an arena outside the Go heap.
//
// Set, Delete and Close need exclusive access to an Index. All other methods may run concurrently.
package text
