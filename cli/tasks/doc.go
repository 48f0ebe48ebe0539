// Package tasks implements an operator's routine jobs on a fleet (a primary, its replicas and their sentinels). Each
// task is one command of valkey-cli, such as backup, restore or rolling; docs/reference/tasks.md has them all.
//
// A task first inspects the fleet and makes a plan, without changing anything. The plan is printed, and its steps run
// in order, each once the fleet is healthy. If clients cannot write after a step, the task gives up and cleans up
// (service.go). No state is kept between runs: every step is safe to repeat, and everything temporary is tied to a
// connection or expires by itself. So a task that was killed can simply be run again.
//
// Tasks work on a list of shards, and a fleet is a list of one. A topology hides whether sentinels or the cluster bus
// lead them (topology.go), and scope.go decides which of the sentinels' primaries a task covers. A step names the
// shards that it affects, and only those are checked around it.
//
// Start reading at runner.go and plan.go, then fleet.go. Each task has its own files. The tasks that add and remove
// shards of a strict cluster begin in shards.go. The tasks for probes, hooks and playbooks have no plan, and begin in
// automation.go. Connections are in package remote, and dump files in package dumps.
package tasks
