package configs

import (
	"flag"
	"os"
	"strings"
	"testing"

	"valkey/internal/vfs"
)

var update = flag.Bool("update", false, "write valkey.conf from the table")

const sampleHead = `# The configuration of valkey-server, with every directive at its default.
#
# Each line is a directive and its value. Quote a value that contains spaces; double quotes allow escapes such as \" and
# \n. Later lines override earlier ones, and the command line overrides the file. Sizes may be written 1k (1000 bytes),
# 1kb (1024 bytes), 1m, 1mb, 1g or 1gb. A comment takes a whole line and begins with "#".
#
# include /etc/valkey/other.conf     reads another file here; with * ? [ ], all matching files in order
# loadmodule json                    switches a built-in module on: json, bf or search
# rename-command FLUSHALL ""         removes a command, or renames it
# user alice on >secret ~app:* +@all defines a user
# role reader ~app:* +@read          defines a role, which role=reader gives to a user
`

// sample generates the text of valkey.conf from the table of directives.
func sample() string {
	var b strings.Builder
	b.WriteString(sampleHead)
	title := ""
	s := Defaults()
	for _, d := range Directives() {
		if d.Has(Hidden) {
			continue
		}
		if d.Topic != title {
			title = d.Topic
			b.WriteString("\n" + strings.Repeat("#", 40) + "\n# " + title + "\n")
		}
		b.WriteString("\n" + comment(d.Doc))
		if words := choices(d); words != "" {
			b.WriteString(comment("One of: " + words + "."))
		}
		if d.Has(Own) {
			b.WriteString(comment("Valkey 9.1 does not have this directive, and refuses a file that sets it."))
		}
		if d.Inert != "" {
			b.WriteString(comment("No effect here: " + d.Inert + "."))
		}
		lines := d.kind.lines(d.field(&s))
		for _, l := range lines {
			b.WriteString(mute(d) + d.Name + " " + l.text + "\n")
		}
		if len(lines) == 0 {
			b.WriteString("# " + strings.TrimSpace(d.Name+" "+d.Default()) + "\n")
		}
	}
	return b.String()
}

// mute returns "# " for a directive that the sample file must show only as a comment, and otherwise "".
func mute(d *Directive) string {
	if d.Name == "dir" || d.Has(Own) || d.Module != nil {
		return "# "
	}
	return ""
}

// choices returns the words of an enum.
func choices(d *Directive) string {
	var s Server
	err := d.set(&s, []string{"no such word"})
	if err == nil {
		return ""
	}
	_, words, _ := strings.Cut(err.Error(), "one of the following: ")
	return words
}

// comment wraps a text to 100 columns of comment lines.
func comment(text string) string {
	var b strings.Builder
	line := "#"
	for word := range strings.FieldsSeq(text) {
		if len(line)+1+len(word) > 100 {
			b.WriteString(line + "\n")
			line = "#"
		}
		line += " " + word
	}
	return b.String() + line + "\n"
}

// TestSample checks that the sample valkey.conf matches the table of directives: the file is what the table generates,
// and loading it changes no value.
func TestSample(t *testing.T) {
	want := sample()
	if *update {
		if err := os.WriteFile("valkey.conf", []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile("valkey.conf")
	if err != nil {
		t.Fatal(err)
	}
	if string(got) != want {
		t.Error("valkey.conf is not what the table says; run: go test ./configs -run TestSample -update")
	}

	fsys := vfs.NewMem()
	put(t, fsys, "valkey.conf", want)
	c, err := Load(Source{FS: fsys, Dir: "/", Args: []string{"valkey.conf"}})
	if err != nil {
		t.Fatal(err)
	}
	defaults := New().Get("*")
	for i, s := range c.Get("*") {
		if s != defaults[i] {
			t.Errorf("loading the sample makes %q of %q", s, defaults[i])
		}
	}
	for _, d := range Directives() {
		mentioned := strings.Contains(want, "\n"+d.Name+" ") || strings.Contains(want, "\n# "+d.Name)
		if mentioned == d.Has(Hidden) {
			t.Errorf("%s: hidden %v, in the sample %v", d.Name, d.Has(Hidden), mentioned)
		}
	}
}
