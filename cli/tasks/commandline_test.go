package tasks

import (
	"fmt"
	"io"
	"strings"
	"testing"
)

// TestReleasedSpellings pins what each command line means. Two spaces in a row enclose an empty word.
func TestReleasedSpellings(t *testing.T) {
	for line, want := range map[string]string{
		"configure --yes a b":                   `configure ["a" "b"] yes`,
		"configure a --yes b":                   `configure ["a" "b"] yes`,
		"CONFIGURE a b --yes --yes":             `configure ["a" "b"] yes`,
		"configure x -1":                        `configure ["x" "-1"]`,
		"configure -yes -h":                     `configure ["-yes" "-h"]`,
		"configure save  --yes":                 `configure ["save" ""] yes`,
		"config set a =b --timeout=7":           `config set ["a" "=b"] 7s`,
		"backup - --timeout 9 --timeout 010":    `backup ["-"] 10s`,
		"backup help":                           `backup ["help"]`,
		"backup h":                              `backup ["h"]`,
		"shard add help a:1 --yes b:1":          `shard add ["help" "a:1" "b:1"] yes`,
		"shard remove add":                      `shard remove ["add"]`,
		"set-aside dump h -":                    `set-aside dump ["h" "-"]`,
		"rolling --exec --yes":                  `rolling [] --yes`,
		"rolling --exec --help":                 `rolling [] --help`,
		"rolling --exec -- --yes":               `rolling [] yes --`,
		"rolling --exec=a=b,c":                  `rolling [] a=b,c`,
		"rolling --exec a --exec  --yes":        `rolling [] yes`,
		"rolling --exec= --yes":                 `rolling [] yes`,
		"restore --timeout 5 f":                 `restore ["f"] 5s`,
		"--cluster restore a:1 --timeout 5 f":   `restore ["a:1" "f"] 5s`,
		"--cluster rolling --exec -x a:1 --yes": `rolling ["a:1"] yes -x`,
		"RESTORE f":                             "a command",
		"restore k 0 --help":                    "a command",
		"config set a b c d":                    "a command",
		"restore f --keys a --keys b":           "--keys takes one pattern, such as 'session:*'",
		"backup f --timeout=hunter2":            "--timeout takes a number of seconds above 0",
		"backup f --yes=true":                   "unexpected --yes",
		"backup f ---yes":                       "unexpected ---yes",
		"backup f --yes --=hunter2":             "unexpected --",
		"backup f --exec":                       "unexpected --exec",
		"backup f --generate-bash-completion":   "unexpected --generate-bash-completion",
		"--cluster rolling a:1 --exec":          "--exec needs <command>",
		"check help":                            "usage: check, with the options --dry-run, --timeout",
		"set-aside --yes list":                  "usage: set-aside list, set-aside dump NAME FILE, or set-aside delete NAME",
	} {
		if got := meaningOf(line); got != want {
			t.Errorf("%q means %s, want %s", line, got, want)
		}
	}
}

func TestAmbiguousWordsCanBeSpelledOut(t *testing.T) {
	for line, want := range map[string]string{
		"configure requirepass --hunter2":      "unexpected option, or a VALUE that needs -- before it",
		"configure --yes requirepass -- --yes": `configure ["requirepass" "--yes"] yes`,
		"restore --max-stall 5 f":              `restore ["f"]`,
	} {
		if got := meaningOf(line); got != want {
			t.Errorf("%q means %s, want %s", line, got, want)
		}
	}
}

func TestWhatAsksForHelp(t *testing.T) {
	for line, want := range map[string]string{
		"backup --help=x":           "help",
		"backup --h":                "help",
		"backup a b --help --bad":   "help",
		"backup -h":                 `backup ["-h"]`,
		"backup -help":              `backup ["-help"]`,
		"backup -- --help":          `backup ["--help"]`,
		"backup --bad --help":       "unexpected --bad",
		"backup --help --timeout":   "--timeout needs <seconds>",
		"backup --timeout x --help": "--timeout takes a number of seconds above 0",
		"set-aside --help list":     "help",
		"set-aside --h":             "usage: set-aside list, set-aside dump NAME FILE, or set-aside delete NAME",
		"set-aside":                 "usage: set-aside list, set-aside dump NAME FILE, or set-aside delete NAME",
	} {
		if got := meaningOf(line); got != want {
			t.Errorf("%q means %s, want %s", line, got, want)
		}
	}
}

// meaningOf returns the task with its arguments, --yes, --timeout and --exec, or "help", or an error's first part.
func meaningOf(line string) string {
	tasks, words := withSentinel, strings.Split(line, " ")
	if words[0] == "--cluster" {
		ofProgram, ofTask := SplitClusterOptions(words)
		tasks, words = withCluster, append(ofProgram[1:], ofTask...)
	} else if !IsTask(words) {
		return "a command"
	}
	var set settings
	call, err := tasks.Parse(&set, foldName(words), io.Discard)
	if err != nil {
		cause, _, _ := strings.Cut(err.Error(), ";")
		return cause
	}
	if call == nil {
		return "help"
	}
	text := fmt.Sprintf("%s %q", tasks.tasks[call.Index].name, call.Args)
	if set.yes {
		text += " yes"
	}
	if set.timeout != 0 {
		text += " " + set.timeout.String()
	}
	return strings.TrimSpace(text + " " + set.command)
}

func TestEveryTaskHasHelp(t *testing.T) {
	for _, task := range append([]task{{name: "shard"}, {name: "set-aside"}}, all...) {
		var out strings.Builder
		words := strings.Fields(task.name + " --help")
		if err := Run(words, Shell{Out: &out}); err != nil || !IsTask(words) || !NeedsNoSentinel(words) {
			t.Errorf("%q is not taken as a request for help: %v", words, err)
		}
		for want := range strings.FieldsSeq(task.name + " " + task.options) {
			if !strings.Contains(out.String(), want) {
				t.Errorf("%s is missing in\n%s", want, &out)
			}
		}
	}
	if NeedsNoSentinel(strings.Fields("config set requirepass --help")) {
		t.Error("a value for the server is taken as a request for help")
	}
}

func FuzzCommandLine(f *testing.F) {
	for _, line := range []string{"shard -- add -x", "backup f --keep", "configure a --yes", "-- check --", "shard"} {
		f.Add(line)
	}
	f.Fuzz(func(t *testing.T, line string) {
		const secret = "hunter2"
		var out strings.Builder
		call, err := withSentinel.Parse(new(settings), append(strings.Split(line, " "), secret), &out)
		if (call == nil && out.Len() == 0) != (err != nil) {
			t.Errorf("the result is %v, %v, with the output %q", call, err, &out)
		}
		if !strings.Contains(line, secret) && strings.Contains(fmt.Sprint(err), secret) {
			t.Errorf("the error is %v", err)
		}
	})
}
