// Package scripts schedules the programs that operators have a sentinel call: notifications and the reconfiguration of
// clients. It is pure: its owner supplies the time, starts and kills the processes, and reports how they ended.
//
// # What it promises
//
//   - Each kind has a queue and 16 places of its own, and reconfigurations start first. No number of notifications,
//     hung or not, delays or displaces a reconfiguration.
//   - A queue keeps 4,096 scripts; the oldest that does not run makes room for a new one.
//   - A script that exits with 0 is done. One that exits with 1 or ends by a signal is retried, ten tries in all, with
//     a delay that doubles. Any other end is final, and reported as an error.
//   - A script that takes too long is reported and killed, which counts as an end by a signal.
//
// A Queue has one user at a time. After each change, and at its Deadline, the owner kills what is Overdue and starts
// what is Next.
//
// Start reading at queue.go.
package scripts
