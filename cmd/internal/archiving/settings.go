package archiving

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"
	_ "time/tzdata" // for --at, as containers have no names of zones

	"valkey/archive/follow"
	"valkey/archive/place"
	"valkey/archive/replay"
	"valkey/cli/client"
	"valkey/cli/options"
	"valkey/cli/tasks"
	"valkey/configs"
	"valkey/server/aof"
)

// settings is a parsed command line.
type settings struct {
	place  string
	bucket place.S3Options

	sentinels, primaryName string
	server                 client.Target

	following follow.Options
	reader    replay.Reader
	request   replay.Request
	// keys is nil without --keys.
	keys      []byte
	usersFile string
	noUsers   bool

	// These say whether --keep, --shorten and --use-all-memory were given.
	hasKeep, shortens, usesAllMemory bool
	// passed are the options for the task restore.
	passed []string

	// releaseSignals leaves the signals to a task, which handles them itself.
	releaseSignals func()
}

const day = 24 * time.Hour

func defaults() *settings {
	return &settings{server: client.Local(), following: follow.Options{
		Keep: 7 * day, BaseEvery: day, CheckEvery: 20 * time.Hour, Merges: true, SpoolMax: 4 << 30,
		Commands: follow.Commands{
			Flushes: []string{"FLUSHALL", "FLUSHDB"}, Restores: []string{"RESTORE", "RESTORE-ASKING"},
		},
		SpoolFolder: cmp.Or(os.Getenv("TMPDIR"), "/var/tmp"), // /tmp is often in memory.
	}}
}

// option returns one that refuses an empty value, as an unset variable in a script gives, and names itself in errors.
func option(name, value, text string, set func(*settings, string) error) options.Option[settings] {
	return options.Option[settings]{Names: name, Value: value, Text: text, Set: func(s *settings, given string) error {
		if given == "" {
			return fmt.Errorf("%s needs %s", name, value)
		}
		if err := set(s, given); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		return nil
	}}
}

func duration(field func(*settings) *time.Duration) func(*settings, string) error {
	return func(s *settings, text string) (err error) {
		*field(s), err = parseDuration(text)
		return err
	}
}

func runOptions() options.Table[settings] {
	return options.Table[settings]{
		{Text: "Archiving"},
		option("--to", "<place>", "A folder, or s3://bucket/prefix.",
			options.Text(func(s *settings) *string { return &s.place })),
		option("--keep", "<duration>", "How much of the past stays restorable (7d, or what the archive has if that is more).",
			func(s *settings, value string) (err error) {
				s.hasKeep = true
				if !strings.HasSuffix(value, "m") { // That may have been meant as months.
					s.following.Shortening = follow.ShortensAlone
				}
				s.following.Keep, err = parseDuration(value)
				return err
			}),
		{Names: "--shorten", Text: "Apply --keep even if another archiver has kept more.",
			Set: options.Switch(func(s *settings) { s.shortens = true })},
		option("--base-every", "<duration>", "The longest time between two snapshots (1d).",
			duration(func(s *settings) *time.Duration { return &s.following.BaseEvery })),
		option("--recipient", "<key|file>", "Encrypt to this public key of age, or to those in a file. It may be repeated.",
			func(s *settings, value string) error { return s.following.Recipients.Add(value) }),
		{Names: "--no-encryption", Text: "Store the data in the clear, although the archive has been encrypted.",
			Set: options.Switch(func(s *settings) { s.following.AllowsPlain = true })},
		option("--check-every", "<duration>", "How often all that is kept is read back (20h).",
			duration(func(s *settings) *time.Duration { return &s.following.CheckEvery })),
		{Names: "--no-merge", Text: "Store each segment as an object of its own, which release 0.8.0 can read.",
			Set: options.Switch(func(s *settings) { s.following.Merges = false })},
		option("--spool-max", "<size>", "How much may wait in the spool while the place is down (4gb).",
			func(s *settings, value string) (err error) {
				s.following.SpoolMax, err = parseSize(value)
				return err
			}),
	}
}

func renameOptions() options.Table[settings] {
	return options.Table[settings]{
		{Text: "Renamed commands"},
		option("--rename-command", "<old=new>", "A write command that the archived servers have renamed. It may be repeated.",
			func(s *settings, value string) error {
				from, to, _ := strings.Cut(value, "=")
				if from == "" || to == "" {
					return errors.New("it takes OLD=NEW, such as FLUSHALL=wipe")
				}
				s.reader.Renames = append(s.reader.Renames, configs.Rename{From: from, To: to})
				for _, names := range []*[]string{&s.following.Commands.Flushes, &s.following.Commands.Restores} {
					if slices.Contains(*names, strings.ToUpper(from)) {
						*names = append(*names, to)
					}
				}
				return nil
			}),
	}
}

func replayOptions() options.Table[settings] {
	return options.Table[settings]{
		{Text: "Replaying"},
		{Names: "--skip-modules", Text: "Leave out the commands and values of C modules, which cannot be restored.",
			Set: options.Switch(func(s *settings) { s.reader.SkipsUnknown = true })},
		{Names: "--use-all-memory", Text: "Go on even if that leaves a server on this machine short of memory.",
			Set: options.Switch(func(s *settings) { s.usesAllMemory = true })},
	}
}

func spoolOptions() options.Table[settings] {
	return options.Table[settings]{
		{Text: "Temporary files"},
		option("--spool", "<folder>", "The folder for temporary files, with room for a dump ($TMPDIR, or /var/tmp).",
			options.Text(func(s *settings) *string { return &s.following.SpoolFolder })),
	}
}

func bucketOptions() options.Table[settings] {
	return options.Table[settings]{
		{Text: "S3"},
		option("--s3-endpoint", "<url>", "A service other than Amazon's (AWS_ENDPOINT_URL).",
			options.Text(func(s *settings) *string { return &s.bucket.Endpoint })),
		option("--s3-region", "<name>", "The bucket's region (AWS_REGION).",
			options.Text(func(s *settings) *string { return &s.bucket.Region })),
		option("--s3-addressing", "<path|virtual>", "Where requests have the bucket's name (AWS_S3_ADDRESSING_STYLE).",
			options.Text(func(s *settings) *string { return &s.bucket.Addressing })),
		option("--s3-credentials", "<file>", "A file like ~/.aws/credentials, instead of AWS_ACCESS_KEY_ID and "+
			"AWS_SECRET_ACCESS_KEY.", options.Text(func(s *settings) *string { return &s.bucket.CredentialsFile })),
		{Names: "--s3-instance-credentials", Text: "Ask the cloud for the credentials of this machine or pod.",
			Set: options.Switch(func(s *settings) { s.bucket.UsesInstance = true })},
	}
}

func fleetOptions() options.Table[settings] {
	table := options.Table[settings]{
		{Text: "Fleet"},
		option("--sentinel", "<host:port,...>", "The fleet's sentinels.",
			options.Text(func(s *settings) *string { return &s.sentinels })),
		option("--primary-name", "<name>", "Only this primary or its cluster, if the sentinels watch several.",
			options.Text(func(s *settings) *string { return &s.primaryName })),
	}
	for _, o := range client.Options(func(s *settings) *client.Target { return &s.server }) {
		if strings.HasPrefix(o.Names, "--") { // The others name a single server, or show a password.
			table = append(table, o)
		}
	}
	return table
}

func sourceOptions() options.Table[settings] {
	return options.Table[settings]{
		{Text: "Reading"},
		option("--from", "<place>", "A folder, or s3://bucket/prefix.",
			options.Text(func(s *settings) *string { return &s.place })),
		option("--identity", "<file>", "The secret keys of an encrypted archive, from age-keygen. It may be repeated.",
			func(s *settings, value string) error { return s.reader.Keys.Add(value) }),
		option("--chain", "<name>", "Only this chain, its past and its cluster, if the place has several fleets.",
			func(s *settings, value string) error {
				s.request.Chains = append(s.request.Chains, value)
				return nil
			}),
		option("--fleet", "<name>", "Only the chains of the primary with this name, and of its cluster.",
			options.Text(func(s *settings) *string { return &s.request.Fleet })),
		option("--shard", "<name>", "Only this shard of a strict cluster.", func(s *settings, value string) error {
			s.request.Shard, s.passed = value, append(s.passed, "--shard="+value)
			return nil
		}),
	}
}

func stateOptions() options.Table[settings] {
	return options.Table[settings]{
		{Text: "The state to bring back"},
		option("--at", "<time>", "The end of this second, such as '2026-12-27 14:30:00' or '10 minutes ago'.",
			func(s *settings, value string) error {
				at, err := aof.ParseTime(value, time.Now())
				if !strings.EqualFold(value, "now") {
					s.request.At = max(at.Unix(), 1)
				}
				return err
			}),
		{Names: "--later", Text: "The second time that --at has come, if the primary's clock has stepped back.",
			Set: options.Switch(func(s *settings) { s.request.Later = true })},
		option("--before-flush", "<last|id>", "The moment before a FLUSHALL or FLUSHDB that list shows.",
			options.Text(func(s *settings) *string { return &s.request.Flush })),
		option("--keys", "<glob>", "Only the keys that match.", func(s *settings, value string) error {
			if s.keys != nil {
				return errors.New("it takes one pattern")
			}
			s.keys, s.passed = []byte(value), append(s.passed, "--keys="+value)
			return nil
		}),
	}
}

func dumpOptions() options.Table[settings] {
	return options.Table[settings]{
		{Text: "Dumping"},
		option("--users", "<file>", "Also write the users of that time, as an ACL file.",
			options.Text(func(s *settings) *string { return &s.usersFile })),
	}
}

// restoreOptions are those of the task, as far as no other table has them.
func restoreOptions() options.Table[settings] {
	table := options.Table[settings]{
		{Text: "Restoring"},
		{Names: "--no-users", Text: "Create no users.", Set: options.Switch(func(s *settings) { s.noUsers = true })},
	}
	wording := strings.NewReplacer("beside FILE", "into the current folder", "FILE", "the archive",
		", and of each run of --exec", "")
	for _, term := range tasks.RestoreOptions() {
		name := term.Names[0]
		if name == "--keys" || name == "--shard" || name == "--set-aside" {
			continue
		}
		table = append(table, options.Option[settings]{Names: name, Value: term.Value, Text: wording.Replace(term.Text),
			Set: func(s *settings, value string) error {
				s.passed = append(s.passed, name)
				if term.Value != "" {
					s.passed = append(s.passed, value)
				}
				return nil
			}})
	}
	return table
}
