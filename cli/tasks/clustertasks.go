package tasks

import (
	"slices"
	"strings"

	"valkey/cli/options"
)

// ofClusters lists the tasks that run under --cluster.
var ofClusters = []task{
	{name: "restore", arguments: "HOST:PORT FOLDER|FILE", options: restoreOptions, plan: fromSeed(planRestore)},
	{name: "rolling", arguments: "HOST:PORT", options: rollingOptions, plan: fromSeed(planRolling)},
}

func findOfCluster(name string) int {
	return slices.IndexFunc(ofClusters, func(t task) bool { return t.name == name })
}

// IsClusterTask reports whether name, the word after --cluster, is a task.
func IsClusterTask(name string) bool { return findOfCluster(name) >= 0 }

// RunOnCluster is like Run, for a task that IsClusterTask accepts.
func RunOnCluster(words []string, shell Shell) error {
	return ofClusters[findOfCluster(words[0])].carryOut(words[1:], shell)
}

// SplitClusterOptions separates the options of a --cluster task from valkey-cli's own, since a command line may mix the
// two.
func SplitClusterOptions(argv []string) (ofProgram, ofTask []string) {
	at := slices.Index(argv, "--cluster") + 1
	if at == 0 || at == len(argv) || !IsClusterTask(argv[at]) {
		return argv, nil
	}
	known := table()
	ofProgram = slices.Clone(argv[:at])
	for ; at < len(argv); at++ {
		name, _, joined := strings.Cut(argv[at], "=")
		i := slices.IndexFunc(known, func(o options.Option[settings]) bool { return o.Names == name })
		switch {
		case i < 0 || !isOption(name):
			ofProgram = append(ofProgram, argv[at])
		case known[i].Value == "" || joined || at+1 == len(argv):
			ofTask = append(ofTask, argv[at])
		default:
			ofTask = append(ofTask, argv[at], argv[at+1])
			at++
		}
	}
	return ofProgram, ofTask
}
