// Package scripts schedules the programs that operators configure a sentinel to call: notification scripts and client
// reconfiguration scripts. It is pure: its owner supplies the time, starts and kills the processes, and reports how
// they ended.
//
// # What it promises
//
//   - Each kind has its own queue and runs up to 16 scripts at once, and reconfigurations start first. No number of
//     notifications, hung or not, delays or displaces a reconfiguration.
//   - A queue holds 4,096 scripts. When it is full, the oldest script that is not running is dropped.
//   - A script that exits with 0 is done. One that exits with 1 or ends by a signal is retried, ten tries in all, with
//     a delay that doubles. Any other end is final, and reported as an error.
//   - A script that takes too long is reported and killed, which counts as an end by a signal.
//
// A Queue is not safe for concurrent use. After each change, and at its Deadline, the owner kills the scripts that
// Overdue returns and starts those that Next returns.
//
// Start reading at queue.go.
package scripts
