package program

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"valkey/cli/manual"
	"valkey/cmd/internal/pages"
	"valkey/frontport"
)

func TestFrontRefusesBadOptions(t *testing.T) {
	const valid = "--sentinels a:1 --name m --port 1 "
	const cluster = valid + "--cluster --keep-sessions "
	for args, want := range map[string]string{
		"--name m --port 1":                "are required",
		"--sentinels a:1 --name m":         "are required",
		valid + "--unixsocketperm 668":     "octal number",
		valid + "--unixsocketperm 1000":    "octal number",
		valid + "extra":                    `"extra" is no option`,
		valid + "--wait 1":                 "not defined",
		valid + "--port 65536":             "--port takes a number from 1 to 65535",
		valid + "--wait-out-outages yes":   `"yes" is not local, all or none`,
		valid + "--io-threads 0":           "--io-threads takes",
		valid + "--linger-milliseconds -1": "--linger-milliseconds takes",
		valid + "--drain-milliseconds -1":  "--drain-milliseconds takes",
		valid + "--max-links 15":           "--max-links takes a number from 16 to 1024",
		valid + "--maxclients -1":          "--maxclients takes",
		valid + "--sentinels a:1,,b":       `"" is no host:port`,
		valid + "--sentinels a:x":          `"a:x" is no host:port`,
		valid + "--sentinel-user u":        "needs a password",
		valid + "--cluster":                "--cluster needs --keep-sessions",
		valid + "--announce-host h":        "needs --cluster",
		valid + "--announce-replica":       "needs --cluster",
		cluster + "--unixsocket s":         "takes no --unixsocket",
		cluster + "--announce-host h:1":    `"h:1" is no host name`,
		cluster + "--announce-host ::":     "cannot connect to ::",
		valid + "--cacert ca.crt":          "need --tls",
		valid + "--tls --cacert ca.crt":    "ca.crt",
	} {
		if _, err := new(frontArgs).parse(strings.Fields(args), ""); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", args, err)
		}
	}
}

func TestFrontReadsSentinels(t *testing.T) {
	got, err := parseSentinels("a, 10.0.0.1:1,[::1]:2,::1")
	want := []frontport.Address{
		{Host: "a", Port: 26379}, {Host: "10.0.0.1", Port: 1}, {Host: "::1", Port: 2}, {Host: "::1", Port: 26379},
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("%v, %v", got, err)
	}
}

func TestFrontHelpHasEveryOption(t *testing.T) {
	terms, flags := pages.Sentinel().Options[1].Terms, new(frontArgs).flags()
	for _, f := range flags {
		name, value := f.Names()[0], f.(cli.DocGenerationFlag).GetValue()
		i := slices.IndexFunc(terms, func(term manual.Term) bool { return term.Names[0] == "--"+name })
		hasDefault := value != "" && value != "0"
		if i < 0 || hasDefault && !strings.Contains(terms[i].Text, "("+value+")") {
			t.Errorf("the help lacks --%s, or its default", name)
		}
	}
	if len(flags) != len(terms) {
		t.Errorf("the help has %d options, the program %d", len(terms), len(flags))
	}
}

func TestFileNamedFrontIsAConfiguration(t *testing.T) {
	t.Chdir(t.TempDir())
	before := wantsFront([]string{"front"})
	if err := os.WriteFile("front", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if !before || wantsFront([]string{"front"}) {
		t.Error("the word is taken for a file, or the file for the word")
	}
}
