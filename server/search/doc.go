// Package search keeps search indexes in step with the keyspace, and runs queries on them outside the engine lock.
// DESIGN.md explains how. Read registry.go first, then follow.go, worker.go and run.go.
package search
