package clusters

import (
	"strconv"
	"strings"

	"valkey/cli/client"
	"valkey/cli/options"
)

// Settings holds the values of the --cluster-* options.
type Settings struct {
	// Yes answers every confirmation prompt with yes.
	Yes bool

	// replicas is the number of replicas per primary, for create.
	replicas int
	from, to string
	slots    int
	// timeout is the timeout of MIGRATE, in milliseconds.
	timeout       int
	pipeline      int
	replace, copy bool
	allDatabases  bool
	weights       map[string]float64
	useEmpty      bool
	// threshold is the imbalance that rebalance tolerates, in percent.
	threshold float64
	simulate  bool
	atomic    bool
	// replica makes add-node add the node as a replica.
	replica       bool
	primary       string
	onlyPrimaries bool
	onlyReplicas  bool
	manyOwners    bool
	unreachable   bool
	user          string
	password      string
	askPassword   bool
}

const (
	timeoutDefault   = 60_000
	pipelineDefault  = 10
	thresholdDefault = 2
)

// Defaults returns the settings that apply when no option is given.
func Defaults() Settings {
	return Settings{timeout: timeoutDefault, pipeline: pipelineDefault, threshold: thresholdDefault}
}

// Simulates reports whether --cluster-simulate was given, which only prints the plan.
func (s *Settings) Simulates() bool { return s.simulate }

// Options returns the --cluster-* options for a program with settings of type T. Its argument is an accessor for the
// Settings within T. Older names with "master" in them are accepted as aliases.
func Options[T any](of func(*T) *Settings) options.Table[T] {
	turn := func(field func(*Settings) *bool) func(*T, string) error {
		return options.Switch(func(s *T) { *field(of(s)) = true })
	}
	number := func(field func(*Settings) *int) func(*T, string) error {
		return options.Int(func(s *T) *int { return field(of(s)) })
	}
	text := func(field func(*Settings) *string) func(*T, string) error {
		return options.Text(func(s *T) *string { return field(of(s)) })
	}
	return options.Table[T]{
		{Text: "Cluster management"},
		{Names: "--cluster-yes", Text: "Answer yes to all questions.", Set: turn(func(s *Settings) *bool { return &s.Yes })},
		{Names: "--cluster-replicas", Value: "<n>", Text: "create: replicas per primary (0).",
			Set: number(func(s *Settings) *int { return &s.replicas })},
		{Names: "--cluster-from", Value: "<ids>", Text: "reshard: ids of the source nodes, separated by commas, or all. " +
			"import: host:port of the source server.", Set: text(func(s *Settings) *string { return &s.from })},
		{Names: "--cluster-to", Value: "<id>", Text: "reshard: id of the target node.",
			Set: text(func(s *Settings) *string { return &s.to })},
		{Names: "--cluster-slots", Value: "<n>", Text: "reshard: number of slots to move.",
			Set: number(func(s *Settings) *int { return &s.slots })},
		{Names: "--cluster-weight", Value: "<id=weight>", Text: "rebalance: weights of nodes (1), as in id1=2 id2=0.5.",
			Many: true, Set: func(s *T, value string) error {
				return of(s).weigh(value)
			}},
		{Names: "--cluster-threshold", Value: "<percent>", Text: "rebalance: tolerated difference in percent (2).",
			Set: func(s *T, value string) error {
				of(s).threshold, _ = strconv.ParseFloat(value, 64) // An invalid number counts as 0.
				return nil
			}},
		{Names: "--cluster-use-empty-primaries --cluster-use-empty-masters", Text: "rebalance: also give slots to " +
			"primaries without any.", Set: turn(func(s *Settings) *bool { return &s.useEmpty })},
		{Names: "--cluster-simulate", Text: "rebalance, restore, rolling: only print the plan.",
			Set: turn(func(s *Settings) *bool { return &s.simulate })},
		{Names: "--cluster-use-atomic-slot-migration", Text: "reshard, rebalance: let the nodes move whole slots by " +
			"themselves; needs Valkey 9.",
			Set: turn(func(s *Settings) *bool { return &s.atomic })},
		{Names: "--cluster-timeout", Value: "<milliseconds>", Text: "Timeout of MIGRATE (60000).",
			Set: number(func(s *Settings) *int { return &s.timeout })},
		{Names: "--cluster-pipeline", Value: "<n>", Text: "Keys per MIGRATE (10).",
			Set: number(func(s *Settings) *int { return &s.pipeline })},
		{Names: "--cluster-replace", Text: "Overwrite keys that exist on the target.",
			Set: turn(func(s *Settings) *bool { return &s.replace })},
		{Names: "--cluster-copy", Text: "import: keep the keys on the source.",
			Set: turn(func(s *Settings) *bool { return &s.copy })},
		{Names: "--cluster-all-databases", Text: "import: take the keys of all databases, not only of the first.",
			Set: turn(func(s *Settings) *bool { return &s.allDatabases })},
		{Names: "--cluster-replica --cluster-slave", Text: "add-node: add the node as a replica.",
			Set: turn(func(s *Settings) *bool { return &s.replica })},
		{Names: "--cluster-primaries-id --cluster-primary-id --cluster-master-id", Value: "<id>", Text: "add-node: id " +
			"of the primary to replicate; by default the one with the fewest replicas.",
			Set: text(func(s *Settings) *string { return &s.primary })},
		{Names: "--cluster-only-primaries --cluster-only-masters", Text: "call: skip replicas.",
			Set: turn(func(s *Settings) *bool { return &s.onlyPrimaries })},
		{Names: "--cluster-only-replicas", Text: "call: skip primaries.",
			Set: turn(func(s *Settings) *bool { return &s.onlyReplicas })},
		{Names: "--cluster-search-multiple-owners", Text: "check, fix: also look for slots with several owners.",
			Set: turn(func(s *Settings) *bool { return &s.manyOwners })},
		{Names: "--cluster-fix-with-unreachable-primaries --cluster-fix-with-unreachable-masters", Text: "fix: reassign " +
			"the slots of unreachable primaries too; their keys are lost.",
			Set: turn(func(s *Settings) *bool { return &s.unreachable })},
		{Names: "--cluster-from-user", Value: "<name>", Text: "import: user name for the source.",
			Set: text(func(s *Settings) *string { return &s.user })},
		{Names: "--cluster-from-pass", Value: "<password>", Text: "import: password for the source.",
			Set: func(s *T, value string) error { of(s).password = client.Hide(value); return nil }},
		{Names: "--cluster-from-askpass", Text: "import: prompt for the password.",
			Set: turn(func(s *Settings) *bool { return &s.askPassword })},
	}
}

var errWeight = options.Message("Invalid --cluster-weight: it has to be id=number.")

// weigh parses and records one id=weight value of --cluster-weight.
func (s *Settings) weigh(value string) error {
	id, number, _ := strings.Cut(value, "=")
	weight, err := strconv.ParseFloat(number, 64)
	if id == "" || err != nil || weight < 0 {
		return errWeight
	}
	if s.weights == nil {
		s.weights = map[string]float64{}
	}
	s.weights[strings.ToLower(id)] = weight
	return nil
}
