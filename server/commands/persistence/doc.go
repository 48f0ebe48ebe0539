// Package persistence holds the commands that save the data set, such as BGSAVE, and LOADRDB, which replaces it. The
// shell does the work.
package persistence
