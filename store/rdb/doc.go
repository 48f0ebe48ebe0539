// Package rdb reads and writes the RDB format: whole data sets, for the disk and for replicas, and single values, as
// the payloads of DUMP and RESTORE.
//
// Writing has two phases, so that little is done under the engine lock. With the lock held, a Draft records what is to
// be written, at no more than the cost of copying bytes. Later, without the lock, a Sealer encodes ("seals") the
// drafts: lengths, numbers, compression and checksum. A Reader parses a stream into Items, and an Item puts its key
// into a database.
//
// Input is never trusted: no length causes an allocation before that many bytes have arrived, and invalid data yields a
// *CorruptError with its offset. The package is pure: it uses only the io.Writer or io.Reader that it is given, and
// starts no goroutine.
//
// Start with format.go (the format's constants), draft.go and sealer.go (writing), reader.go (reading), and value.go,
// the only place that calls on the types' forms (store.Form). DESIGN.md gives the reasons.
package rdb
