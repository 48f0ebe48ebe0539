package archiving

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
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
	// passed are the options for the task restore.
	passed []string

	// releaseSignals leaves the signals to a task, which handles them itself.
	releaseSignals func()
}

const day = 24 * time.Hour

func defaults() *settings {
	return &settings{server: client.Local(), following: follow.Options{
		Keep: 7 * day, BaseEvery: day, SpoolMax: 4 << 30, Flushes: []string{"FLUSHALL", "FLUSHDB"},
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
	return func(s *settings, text string) error {
		d, err := time.ParseDuration(text)
		if days, ok := strings.CutSuffix(text, "d"); ok {
			var n uint64
			n, err = strconv.ParseUint(days, 10, 16)
			d = time.Duration(n) * day
		}
		if err != nil || d < time.Second {
			return fmt.Errorf("%q is no duration such as 7d, 12h or 30m", text)
		}
		*field(s) = d
		return nil
	}
}

func runOptions() options.Table[settings] {
	return options.Table[settings]{
		{Text: "Archiving"},
		option("--to", "<place>", "A folder, or s3://bucket/prefix.",
			options.Text(func(s *settings) *string { return &s.place })),
		option("--keep", "<duration>", "How much of the past stays restorable (7d).",
			duration(func(s *settings) *time.Duration { return &s.following.Keep })),
		option("--base-every", "<duration>", "The longest time between two snapshots (1d).",
			duration(func(s *settings) *time.Duration { return &s.following.BaseEvery })),
		option("--recipient", "<key|file>", "Encrypt to this public key of age, or to those in a file. It may be repeated.",
			func(s *settings, value string) error { return s.following.Recipients.Add(value) }),
		option("--spool-max", "<size>", "How much may wait in the spool while the place is down (4gb).",
			func(s *settings, value string) error {
				n, ok := configs.ParseMemory(value)
				if !ok || n < 1<<20 || n > math.MaxInt64 {
					return fmt.Errorf("%q is no size of at least 1mb", value)
				}
				s.following.SpoolMax = int64(n)
				return nil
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
				if slices.Contains(s.following.Flushes, strings.ToUpper(from)) {
					s.following.Flushes = append(s.following.Flushes, to)
				}
				return nil
			}),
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
