package manual

import (
	"os/exec"
	"strings"
	"testing"
)

// tool is a program with an option of every kind.
var tool = Page{
	Name: "some-tool", Alias: "old-tool", Summary: "do it", Usage: []string{"[OPTIONS] WORD", "--help"},
	About: "First.\n\n.Second's.",
	Options: []Section{{Title: "All", Terms: []Term{
		{Names: []string{"-h", "--host"}, Value: "<host>", Text: "Where: there."},
		{Names: []string{"--colour"}, Value: "<red|green>", Text: strings.Repeat("Word [it's] so. ", 20)},
		{Names: []string{"--key"}, Value: "<text>", Text: "Any."},
		{Names: []string{"__x__"}, Text: "No option."},
	}}},
	Examples: []string{"-h x 'y'"}, Words: []string{"get", "getdel"}, See: []string{"a", "b"},
}

func TestHelp(t *testing.T) {
	var b strings.Builder
	tool.WriteHelp(&b, "old-tool")
	for _, want := range []string{
		"Usage: old-tool [OPTIONS] WORD\n       old-tool --help\n\nFirst.\n\n.Second's.\n\nAll:\n",
		"  -h, --host <host>  Where: there.\n", "  --colour <red|green>\n                     Word",
		"  old-tool -h x 'y'\n",
	} {
		if !strings.Contains(b.String(), want) {
			t.Errorf("%q is missing in\n%s", want, b.String())
		}
	}
	for l := range strings.Lines(b.String()) {
		if len(l) > lastColumn+1 {
			t.Errorf("%q is too long", l)
		}
	}
}

func TestManHidesItsOwnSigns(t *testing.T) {
	page := tool.Man()
	for _, want := range []string{".TH SOME\\-TOOL 1", "\n.PP\n\\&.Second\\(aqs.\n", ".BR a (1),\n.BR b (1)\n",
		"\\fB\\-h\\fR, \\fB\\-\\-host\\fR \\fI<host>\\fR\n"} {
		if !strings.Contains(page, want) {
			t.Errorf("%q is missing in\n%s", want, page)
		}
	}
}

// TestBashCompletes runs the generated completion script in a real bash.
func TestBashCompletes(t *testing.T) {
	bash, err := exec.LookPath("bash")
	if err != nil {
		t.Skip("SKIPPED: there is no bash here")
	}
	files := tool
	files.Words = nil
	tasks := tool
	tasks.Subcommands = []Page{{Name: "shard add", Options: tool.Options}, {Name: "shard remove"}}
	for _, tt := range []struct {
		page       Page
		line, want string
	}{
		{tool, "--c", "--colour"},
		{tool, "--colour ", "red green"},
		{tool, "--colour g", "green"},
		{tool, "--key --colour ", "get getdel"},
		{tool, "-h x getd", "getdel"},
		{tool, "get --c", ""},
		{tool, "--key ", ""},
		{files, "file --c", "--colour"},
		{files, "", "files"},
		{tasks, "-h a : 1,b : 2 sh", "shard"},
		{tasks, "-h a : ", ""},
		{tasks, "shard ", "add remove"},
		{tasks, "shard add a : 1 --c", "--colour"},
		{tasks, "shard remove --", "--help"},
		{tasks, "shard add ", "files"},
		{tasks, "get shard ", ""},
	} {
		words := strings.Split("some-tool "+tt.line, " ")
		script := tt.page.Bash() + "\ncompopt() { COMPREPLY=(files); }\nCOMP_WORDS=('" + strings.Join(words, "' '") +
			"')\nCOMP_CWORD=$((${#COMP_WORDS[@]} - 1))\n_some_tool\necho -n ${COMPREPLY[*]}\n"
		if got, err := exec.Command(bash, "-c", script).CombinedOutput(); err != nil || string(got) != tt.want {
			t.Errorf("%q: %q, %v", tt.line, got, err)
		}
	}
}

func TestZshDescribes(t *testing.T) {
	text := tool.Zsh()
	for _, want := range []string{
		"#compdef some-tool old-tool\n", "'-h[Where]:host:_hosts'", "'--host[Where]:host:_hosts'",
		`'--colour[Word \[it'\''s\] so]:value:(red green)'`, "'--key[Any]:text: '", "'1:command:(get getdel)'",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing in\n%s", want, text)
		}
	}
}
