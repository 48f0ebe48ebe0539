// Package persist keeps the data when the server ends: the data file, the append-only file, and the way back from them.
// Every snapshot of the data is one of its jobs, whoever wants it. Package core decides when to save and to rewrite.
// Start reading at Storage.
package persist
