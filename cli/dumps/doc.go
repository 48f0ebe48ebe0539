// Package dumps handles RDB files on the operator's machine. It fetches and verifies them, writes them so that they
// appear whole or not at all, merges the dumps of shards, and cuts a backup to another layout of slots.
//
// Start reading at workspace.go, then backup.go.
package dumps
