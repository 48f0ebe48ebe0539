// Package persist keeps the data on disk, in the RDB file and the append-only file (AOF), and loads it: at startup, in
// a full sync, and in a restore. It also runs every snapshot, whatever it is for ([Jobs]). Package core decides when to
// save and rewrite, package aof has the AOF's files, and discard.go decides whether the current data may be destroyed.
//
// A [Storage] has a part for each job: saver writes the RDB file, appender the AOF, loader reads snapshots, preserver
// sets data aside, and past keeps the AOFs that rewrites replace. A replay loads an AOF, for a start or a [Recoverer].
//
// In identifiers, "log" is the AOF and a "copy" is the snapshot of a full sync. The AOF's parts are a base (a snapshot)
// and increments (the writes since). A note is a comment line in an increment that records the replication offset.
//
// # States
//
//	Background saves (core.File)
//	idle -> scheduled           BGSAVE inside MULTI, or BGSAVE SCHEDULE during a rewrite
//	idle, scheduled -> saving   BGSAVE, a save point, or a disk-based full sync; a scheduled save once no snapshot runs
//	saving -> idle              the file is renamed into place, or the save is cancelled
//	saving -> failed            a disk error; by default writes get MISCONF until a save succeeds
//
//	The AOF (core.Log)
//	off -> on                   the server starts with appendonly yes
//	off -> waiting              CONFIG SET appendonly yes, or new data has been loaded: the AOF needs a first base
//	on -> waiting               the first rewrite after CONFIG SET dir begins
//	waiting -> baseless         the rewrite for the first base fails; writes get MISCONF, and it is retried
//	waiting, baseless -> on     that rewrite succeeds; until then a restart would load the older files
//	any -> off                  CONFIG SET appendonly no, or a full sync or a restore is about to replace the data
//
//	Its rewrite (core.Log)
//	idle -> scheduled           a rewrite is requested inside MULTI, or while another snapshot runs
//	idle, scheduled -> running  BGREWRITEAOF; or the AOF needs a first base, has grown, or has had an fsync fail
//	running -> idle             a new base replaces the old parts; or it fails, and three failures start a backoff
//
//	Loading (loader; a server starts in loading, where most commands get -LOADING)
//	loading -> serving          the load has ended; a full sync that fails here leaves the server empty
//	serving -> vetting          a full sync's snapshot has arrived on disk; a dry run reads it, while reads continue
//	vetting -> loading          the discard gate permits dropping the old data; if it refuses, back to serving
//	serving -> loading          the same permit for a diskless full sync, a staged restore, or DEBUG RELOAD
//	serving -> beside           swapdb or LOADRDB loads into a second set of databases
//	beside -> serving           the two sets are swapped; a failure drops the new one and changes nothing
//
// A dry run estimates the memory from a sample of the values, and asks a module only about values of a newer encoding
// version. A replica that has refused a copy tries again after pauses that grow to a minute, or to 8 s in strict mode.
//
// # Example
//
// B is an asynchronous replica with appendfsync everysec. A power cut tears its last write to the AOF, a batch of two
// commands and their note, so that the last increment ends like this:
//
//	bytes        content
//	4972-5000    the note "#RH:4972 900" and its checksum: the data up to here is at replication offset 900
//	5000-5027    SET k 1
//	5027-5040    the first 13 bytes of SET k 2
//
// When B restarts:
//
//  1. [Storage.LoadAtStart] loads the base, then replays the increment: it remembers the note, and runs SET k 1.
//  2. The file ends inside a command. As aof-load-truncated allows, it is cut back to 5027 bytes.
//  3. No note vouches for SET k 1, so the data in memory has no known offset. restoreCheckpoint moves those 27 bytes to
//     a file named <increment>.tail, empties the databases, and loads the AOF again. It now ends at the note.
//  4. B adopts the noted replication id and offset 900, opens the AOF for appending, and serves.
//  5. B sends PSYNC <id> 901. The primary resends both commands from its backlog, and B appends them and a note of
//     offset 954. No full sync is needed.
//
// An asynchronous primary with the same file would keep SET k 1, under a new replication id that continues the old one
// from offset 900. Its replicas could resume from 900, but one that had got further would take a full sync.
//
// Start reading at [Storage], then [Storage.LoadAtStart] and [Storage.Replace]. docs/reference/persistence.md has the
// promises.
package persist
