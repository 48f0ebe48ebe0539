// Package interop tests this repository's server against a real Valkey 9.1 or Redis 7.0 on the other end of what it
// reads and writes: replication links, data files, append-only folders, dumped keys. It also rehearses operators'
// procedures: a migration, a rolling upgrade, a restore from backup.
//
// Its tests carry the build tag compat and are run by `make compat VALKEY=<folder>`; REDIS=<folder> names a Redis that
// is not on PATH, REDIS8=<folder> a Redis 8.6. Tests whose program is not installed are skipped with a prominent
// message.
package interop
