// Package core decides what a replica does about its primary: when to reconnect, whether it can resume with a partial
// resync, and whether the snapshot of a full sync (a "copy" in identifiers) may replace the data. It is pure: events
// and time go in, actions come out. The shell around it is package replica; testdata has the decisions as scripts.
package core
