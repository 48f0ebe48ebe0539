package tasks

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"time"

	"valkey/cli/client"
	"valkey/cli/keyrestore"
	"valkey/cli/options"
	"valkey/cli/sentinels"
)

// Shell holds the streams, connection settings and callbacks that valkey-cli provides to a task.
type Shell struct {
	// Group is the sentinels of --sentinel. It is nil for --cluster or a single server.
	Group *sentinels.Group
	// Target is the single server or, for --cluster, supplies the login for the nodes.
	Target client.Target
	// SharedPassword is set if the sentinels get the servers' login, having no password of their own.
	SharedPassword bool
	// Narrowed is set if the command line has -n or --pattern, which an operator may expect to limit a restore.
	Narrowed bool
	// Archived is zero unless valkey-archive runs the task.
	Archived Archived

	In        io.Reader
	Out, Errs io.Writer
	// Terminal is set if In is a terminal, so that the task can ask questions.
	Terminal bool
	// Screen is set if Out is a terminal.
	Screen      bool
	AskPassword func(question string) (string, error)
}

// task is an entry in the table of tasks: its syntax, its description, and the function that plans it.
type task struct {
	name      string
	arguments string
	// options lists the options that the task accepts besides --dry-run and --timeout.
	options string
	// text is the description in the manual.
	text string
	plan planner
}

var all = []task{
	{"backup", "FILE", "--keep --then --shard --yes", "Save a verified dump from a replica that is up to date, or else " +
		"from the best server that answers. The file appears whole or not at all. With --keep, FILE is a folder; - is " +
		"standard output.", planBackup},
	{"restore", "FILE", restoreOptions + " --shard", "Replace the fleet's data by a dump, after saving the present " +
		"data. Writes are refused until all replicas have the dump. FILE may be packed by gzip or zstd; - is standard " +
		"input. With --keys or --database it restores only those keys, while clients go on, and also works without " +
		"--sentinel.", planRestore},
	{"configure", "NAME VALUE", "--max-stall --yes", "Change a directive on all servers that answer and in their " +
		"files, or on none. A value that stops writes is refused or undone.", planConfig},
	{"config set", "NAME VALUE", "--max-stall --yes", "Like configure, but it asks nothing without a terminal. " +
		"CONFIG SET in capitals goes to the primary alone.", planConfigSet},
	{"rotate-password", "", "--finish --for --password-file --sentinel-password-file --yes", "Add a new password, and " +
		"have replicas and sentinels use it. It comes from VALKEYCLI_NEW_AUTH and VALKEYCLI_NEW_SENTINEL_AUTH, a file or " +
		"a prompt. When all clients have it, run the task again with --finish.", planRotation},
	{"rolling", "", rollingOptions, "Run a command for one machine at a time. The primary's comes last, " +
		"after a coordinated failover.", planRolling},
	{"check", "", "", "Rehearse a failover, and show which server could replace which, with the error and the remedy " +
		"for each gap. It changes nothing, and exits with 1 if there is a gap. During a move it also rehearses the next " +
		"task.", planCheck},
	{"upgrade-check", "", "", "Name the users, indexes, JSON paths and module settings that behave otherwise after an " +
		"upgrade, each with the line that restores it. It changes nothing.", planUpgradeCheck},
	{"cut-over", "", "--dead --skip --yes", "Take over from the old server that the fleet follows. It tries the " +
		"connections, names what would not carry over, compares the data, hands over without loss, and switches exactly " +
		"once on.", planCutOver},
	{"go-back", "", "--skip --yes", "Undo cut-over without loss: the old server is the primary again, and the fleet " +
		"follows it.", planGoBack},
	{"shard adopt", "NAME", "--yes", "Make a strict fleet the only shard of a strict cluster, in place. It first names " +
		"what clients do that a cluster refuses. Sentinel clients and the front port keep working until slots move.",
		planShardAdopt},
	{"shard add", "NAME HOST:PORT...", "--auth-user --auth-pass-file --yes", "Make empty servers a shard, which the " +
		"sentinels watch like the other shards. The first shard gets all slots, and a later one none until rebalance.",
		planShardAdd},
	{"rebalance", "", "--skip --yes", "Move slots until all shards have equal shares, while clients go on. After an " +
		"interruption, run it again.", planRebalance},
	{"shard remove", "NAME", "--dead --skip --yes", "Move a shard's slots to the others, and take it out of the " +
		"cluster and the sentinels' care.", planShardRemove},
	{"set-aside list", "", "", "List the data that servers have set aside, because it may hold acknowledged writes that " +
		"the primary lacks. The set-aside tasks also work on one server, without --sentinel.", planSetAsideList},
	{"set-aside dump", "NAME FILE", "", "Make a dump of such an item, which restore takes. An item with only the last " +
		"writes gives the present data, with the keys of those writes as they were.", planSetAsideDump},
	{"set-aside delete", "NAME", "--yes", "Delete such an item.", planSetAsideDelete},
	{"wait-healthy", "", "--servers", "Wait until any one machine could stop, and every sentinel reaches all listed " +
		"servers and sentinels.", automated((*automation).waitHealthy)},
	{"check-ready", "HOST:PORT", "", "Succeed if that server serves its data, and the sentinels have it as the primary " +
		"or could promote it. While they cannot tell, serving is enough.", automated((*automation).checkReady)},
	{"hand-over", "HOST:PORT", "--servers", "If that server is the primary, fail over without loss. For three quarters " +
		"of --timeout, wait for enough replicas to take writes without it.", automated((*automation).handOver)},
	{"find-primary", "", "--servers --founder", "Wait for the primary that a new server should follow, and print its " +
		"host and port.", automated((*automation).findPrimary)},
	{"forget-retired", "", "--servers", "Have the sentinels forget the dead servers and sentinels that --servers and " +
		"--sentinel do not list.", automated((*automation).forgetRetired)},
}

// settings holds the options that follow a task's name.
type settings struct {
	dryRun, yes, finish bool
	timeout, maxStall   time.Duration
	inPlace, noSave     bool
	keep                int

	saveTo, user, passwordFile, sentinelPasswordFile, command, skip string

	selection                 keyrestore.Selection
	deleteExtra, fromSetAside bool

	serverList, founder string

	shard string
	dead  bool

	authUser, authPassFile string
}

const timeoutDefault = 10 * time.Minute

var errKeep = errors.New("--keep takes a number of files above 0")

// seconds makes the setter of an option that takes a duration.
func seconds(name string, field func(*settings) *time.Duration) func(*settings, string) error {
	return func(s *settings, value string) error {
		n, err := strconv.ParseInt(value, 10, 32)
		if err != nil || n <= 0 {
			return fmt.Errorf("%s takes a number of seconds above 0", name)
		}
		*field(s) = time.Duration(n) * time.Second
		return nil
	}
}

func table() options.Table[settings] {
	return options.Table[settings]{
		{Text: "Options of tasks, behind the task's name"},
		{Names: "--dry-run", Text: "Check the fleet and print the plan, but change nothing.",
			Set: options.Switch(func(s *settings) { s.dryRun = true })},
		{Names: "--timeout", Value: "<seconds>", Text: "Limit of each wait, and of each run of --exec (600).",
			Set: seconds("--timeout", func(s *settings) *time.Duration { return &s.timeout })},
		{Names: "--max-stall", Value: "<seconds>", Text: "configure, restore, rolling: give up when writes have stopped, " +
			"and nothing has advanced for so long (20).",
			Set: seconds("--max-stall", func(s *settings) *time.Duration { return &s.maxStall })},
		{Names: "--yes", Text: "Do not ask. Without a terminal, a task that has a question needs it.",
			Set: options.Switch(func(s *settings) { s.yes = true })},
		{Names: "--then", Value: "<command>", Text: "backup: a shell command that copies the saved file, $1, away. " +
			"The sentinels record the backup only if it succeeds.",
			Set: options.Text(func(s *settings) *string { return &s.command })},
		{Names: "--keep", Value: "<n>", Text: "backup: write a dated file into a folder, and keep the newest n there.",
			Set: func(s *settings, value string) (err error) {
				if s.keep, err = strconv.Atoi(value); err != nil || s.keep <= 0 {
					return errKeep
				}
				return nil
			}},
		{Names: "--shard", Value: "<name>", Text: "backup, restore: only this shard of a strict cluster. The others stay " +
			"as they are, and may be down.",
			Set: func(s *settings, value string) error {
				if value == "" || s.shard != "" { // An empty variable in a script must not select all shards.
					return errors.New("--shard takes the name of one shard")
				}
				s.shard = value
				return nil
			}},
		{Names: "--save-to", Value: "<file>", Text: "restore: where the replaced data goes; by default beside FILE.",
			Set: options.Text(func(s *settings) *string { return &s.saveTo })},
		{Names: "--no-save", Text: "restore: do not save the replaced data, which is then lost.",
			Set: options.Switch(func(s *settings) { s.noSave = true })},
		{Names: "--in-place", Text: "restore: drop the present data before the load, even if both would fit into memory.",
			Set: options.Switch(func(s *settings) { s.inPlace = true })},
		{Names: "--keys", Value: "<glob>", Text: "restore: only the keys that match; all others stay as they are.",
			Set: func(s *settings, value string) error { return s.selection.SetPattern(value) }},
		{Names: "--database", Value: "<db>", Text: "restore: only the keys of this database.",
			Set: func(s *settings, value string) error { return s.selection.SetDatabase(value) }},
		{Names: "--slots", Value: "<first-last,...>", Text: "restore: like --keys, for the keys of these hash slots.",
			Set: func(s *settings, value string) error { return s.selection.SetSlots(value) }},
		{Names: "--delete-extra", Text: "restore, with --keys or --database: also delete the chosen keys that FILE lacks.",
			Set: options.Switch(func(s *settings) { s.deleteExtra = true })},
		{Names: "--set-aside", Text: "restore, with --keys or --database: FILE is a name from set-aside list.",
			Set: options.Switch(func(s *settings) { s.fromSetAside = true })},
		{Names: "--finish", Text: "rotate-password: remove all passwords but the new one.",
			Set: options.Switch(func(s *settings) { s.finish = true })},
		{Names: "--for", Value: "<user>", Text: "rotate-password: whose password changes; by default that of the login.",
			Set: options.Text(func(s *settings) *string { return &s.user })},
		{Names: "--password-file", Value: "<file>", Text: "rotate-password: holds the servers' new password.",
			Set: options.Text(func(s *settings) *string { return &s.passwordFile })},
		{Names: "--sentinel-password-file", Value: "<file>", Text: "rotate-password: holds the sentinels' new password.",
			Set: options.Text(func(s *settings) *string { return &s.sentinelPasswordFile })},
		{Names: "--exec", Value: "<command>", Text: "rolling: a shell command, in which {host} stands for the machine. " +
			"In a cluster, {port} has it run for each node.",
			Set: options.Text(func(s *settings) *string { return &s.command })},
		{Names: "--skip", Value: "<host,...>", Text: "rolling: machines that are done already. cut-over, go-back: " +
			"machines whose failed connections or logins do not stop the task. rebalance, shard remove: machines whose " +
			"front ports need not serve the target of a move, or keep a shard on their first port.",
			Set: options.Text(func(s *settings) *string { return &s.skip })},
		{Names: "--dead", Text: "shard remove: the shard's servers are gone for good, so give up its keys. " +
			"cut-over: the old server is stopped, so go on with what the fleet has.",
			Set: options.Switch(func(s *settings) { s.dead = true })},
		{Names: "--auth-user", Value: "<user>", Text: "shard add: the sentinels log in to the shard as this user; by " +
			"default as they do to the other shards, or else as the task does.",
			Set: options.Text(func(s *settings) *string { return &s.authUser })},
		{Names: "--auth-pass-file", Value: "<file>", Text: "shard add: holds that user's password, unless it is in " +
			"VALKEYCLI_AUTH_PASS or is the task's own.",
			Set: options.Text(func(s *settings) *string { return &s.authPassFile })},
		{Names: "--servers", Value: "<host:port,...>", Text: "The servers that the fleet is meant to have.",
			Set: options.Text(func(s *settings) *string { return &s.serverList })},
		{Names: "--founder", Value: "<host:port>", Text: "find-primary: an empty server that has yet to start. It is " +
			"printed if the sentinels name it and none of --servers has data.",
			Set: options.Text(func(s *settings) *string { return &s.founder })},
	}
}

func (t *task) carryOut(set settings, args []string, shell Shell) (err error) {
	r := newRunner(shell, set)
	r.holder = newHolder(t.name)
	defer r.close()
	defer func() { r.lease.release(err) }()
	// While planning, a signal may just kill the process: there is nothing to clean up.
	p, err := t.plan(context.Background(), r, args)
	if err != nil {
		return fmt.Errorf("%s: %w\nNothing was changed", t.name, err)
	}
	ctx, stop := signal.NotifyContext(context.Background(), endingSignals()...)
	defer stop()
	context.AfterFunc(ctx, stop)
	// A closed output must not kill the task in the middle of a step.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	if err := r.execute(ctx, p); err != nil {
		return fmt.Errorf("%s: %w", t.name, err)
	}
	return nil
}

// endingSignals returns the signals that interrupt a task. It omits SIGHUP if that is ignored, as under nohup.
func endingSignals() []os.Signal {
	if signal.Ignored(syscall.SIGHUP) {
		return []os.Signal{os.Interrupt, syscall.SIGTERM}
	}
	return []os.Signal{os.Interrupt, syscall.SIGTERM, syscall.SIGHUP}
}
