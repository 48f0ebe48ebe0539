package tasks

import (
	"slices"
)

// ofClusters lists the tasks that run under --cluster.
var ofClusters = []task{
	{"restore", "HOST:PORT FOLDER|FILE", restoreOptions, "Replace the cluster's data by a backup or a dump, after " +
		"saving the present data. With --keys or --database it restores only those keys.", fromSeed(planRestore)},
	{"rolling", "HOST:PORT", rollingOptions, "Run a command for one machine at a time, after failing its primaries over.",
		fromSeed(planRolling)},
}

// IsClusterTask reports whether name, the word after --cluster, is a task.
func IsClusterTask(name string) bool {
	return slices.ContainsFunc(ofClusters, func(t task) bool { return t.name == name })
}

// RunOnCluster is like Run, for a task that IsClusterTask accepts.
func RunOnCluster(words []string, shell Shell) error { return withCluster.run(words, shell) }

// SplitClusterOptions separates the options of a --cluster task from valkey-cli's own, since a command line may mix the
// two.
func SplitClusterOptions(argv []string) (ofProgram, ofTask []string) {
	at := slices.Index(argv, "--cluster") + 1
	if at == 0 || at == len(argv) || !IsClusterTask(argv[at]) {
		return argv, nil
	}
	ofTask, others := withCluster.Extract(argv[at:])
	return slices.Concat(argv[:at], others), ofTask
}
