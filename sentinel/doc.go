// Package sentinel is the control plane's process: it watches primaries over links (connections), agrees with the other
// sentinels through a replicated log, and answers clients as Valkey's Sentinel does.
//
// It decides nothing by itself. The monitor (sentinel/monitor) holds what this sentinel observes, and decides what it
// does. The ledger (sentinel/ledger) holds what the group of sentinels has agreed. Both are pure state machines,
// guarded here by the lock of the session.Front. Every input (a link event, a command, a log entry, a deadline) takes
// the lock, steps the monitor, and carries out the actions that it returns. Nothing blocks under the lock: links and
// clients have their own queues, and work that needs the disk, a child process or the group's answer runs on a
// goroutine, whose result comes back as another input.
//
// # Order
//
//   - A log entry is applied to the ledger and passed to the monitor under one hold of the lock, so no client sees the
//     one without the other. The proposal that produced the entry is answered afterwards.
//   - A command that changes the configuration is answered once the change is in the file.
//   - A query for a primary's address is answered at once from the applied entries, even without a majority, unless
//     `sentinel consistent-reads` requires asking the group first. sentinel/admission decides which commands wait.
//
// # Where to start
//
// sentinel.go starts and stops the process, step.go turns inputs into actions, and group.go connects the replicated
// log. The command table is in table.go; commands are in the files named after them.
package sentinel
