// Package admission decides which commands of a sentinel's clients have to wait, and for how long. It is pure: the
// caller (the shell) supplies the time and the group's answers, and testenv/sim runs the same rules.
//
// A command waits for one of four reasons, each with a limit:
//
//	reason                         commands                  until                        at the limit
//	CLIENT PAUSE                   all, or PUBLISH           the pause ends               -
//	the process started or stalled those naming an address   the group confirms, 500 ms   answered from local state
//	consistent-reads               clients' address queries  the group confirms, 750 ms   refused
//	a group is about to form       CKQUORUM, FAILOVER        it can decide, 1.5 s         run as usual
//
// "The group confirms" is a read barrier: the group says that everything agreed when it was asked is applied here. Each
// request for such a barrier is called a question, and is numbered. A waiting command needs the answer to any question
// asked after it arrived, so all commands that arrive within one step share a question. A sentinel that FORCE has
// left alone would confirm itself at once, so its clients wait the whole 500 ms.
//
// A held command is not queued. Its client is released when something has changed, and the command goes through
// [Controller.Admit] again.
package admission
