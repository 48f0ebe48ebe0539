// Package admission decides which commands of a sentinel's clients have to wait, and for how long. It is pure: the
// shell brings the time and the group's answers, and testenv/sim runs the same rules.
//
// A command waits for one of four reasons, each with a limit:
//
//	reason                         commands                  until                        at the limit
//	CLIENT PAUSE                   all, or PUBLISH           the pause ends               -
//	the process started or stalled those naming an address   the group confirms, 500 ms   answered as known
//	consistent-reads               clients' address queries  the group confirms, 750 ms   refused
//	a group is about to be there   CKQUORUM, FAILOVER        it can decide, 1.5 s         answered as it stands
//
// "The group confirms" is a read barrier: the group says that everything agreed when it was asked is applied here.
// Questions are numbered. A waiter needs the answer to a question that was put after it came; any later one will do, so
// all who come within one step share a question.
//
// A held command is not queued. Its client is released when something has changed, and the command goes through
// [Controller.Admit] again.
package admission
