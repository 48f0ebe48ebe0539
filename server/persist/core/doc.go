// Package core decides when the data is saved and when the append-only file is rewritten: what is due, what waits for a
// snapshot that runs, how long to wait after a failure, and when writes are refused. It is pure: events and time go in,
// actions come out. The shell around it is package persist; testdata has the decisions as scripts.
package core
