// Package persistence holds the commands that save the data set, such as BGSAVE, and LOADRDB, which replaces it. The
// handlers only parse arguments and reply; package server/persist does the work.
package persistence
