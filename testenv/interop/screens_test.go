//go:build compat

package interop

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

// typed are the lines typed into both programs, whose screens must then be equal.
var typed = []string{
	"set greeting hello", "get greeting", "get nothing", "incr greeting", "strlen greeting",
	"rpush list a b c", "lrange list 0 -1", "hset h f v g w", "hgetall h", "zadd z 1.5 a 2 b", "zrange z 0 -1 withscores",
	`set k "a\x00b\n"`, "get k", "nosuch", "multi", "incr n", "exec", "eval 'return {1,{2,3},\"x\"}' 0", `get "torn`,
	"hello 3", "hgetall h", "zscore z a", "smembers none", "2 incr n", "echo the-end",
}

// TestSameScreens types the same lines into Valkey's valkey-cli and ours, and compares what a person sees.
func TestSameScreens(t *testing.T) {
	theirs := testenv.Valkey.Tool(t, "valkey-cli")
	if _, err := exec.LookPath("tmux"); err != nil {
		t.Skip("SKIPPED: no tmux here, which is the terminal")
	}
	screen := func(cli string) string {
		server := testenv.Start(t)
		host, port, _ := strings.Cut(server.Addr, ":")
		socket := t.TempDir() + "/tmux"
		tmux := func(args ...string) string {
			out, err := exec.Command("tmux", append([]string{"-S", socket}, args...)...).CombinedOutput()
			if err != nil {
				t.Fatalf("tmux %v: %v\n%s", args, err, out)
			}
			return string(out)
		}
		tmux("-f", "/dev/null", "new-session", "-d", "-x", "150", "-y", "200",
			"env", "HOME="+t.TempDir(), cli, "-h", host, "-p", port)
		defer tmux("kill-server")
		prompt := regexp.MustCompile(regexp.QuoteMeta(server.Addr) + `(\(TX\))?> *$`)
		text := ""
		await := func(prompts int) {
			testenv.Eventually(t, 10*time.Second, "a prompt", func() bool {
				text = strings.TrimRight(tmux("capture-pane", "-p"), "\n")
				lines := strings.Split(text, "\n")
				return strings.Count(text, server.Addr) == prompts && prompt.MatchString(lines[len(lines)-1])
			})
		}
		await(1)
		for i, line := range typed {
			tmux("send-keys", "-l", line)
			tmux("send-keys", "Enter")
			await(i + 2)
		}
		return strings.ReplaceAll(text, server.Addr, "server")
	}
	ours, err := exec.LookPath(testenv.Ours.Tool(t, "valkey-cli"))
	if err != nil {
		t.Fatal(err)
	}
	a, b := strings.Split(screen(theirs), "\n"), strings.Split(screen(ours), "\n")
	for i := range max(len(a), len(b)) {
		if i >= len(a) || i >= len(b) || strings.TrimRight(a[i], " ") != strings.TrimRight(b[i], " ") {
			t.Fatalf("from line %d on\nValkey's:\n%s\nours:\n%s", i+1, strings.Join(a[min(i, len(a)):], "\n"),
				strings.Join(b[min(i, len(b)):], "\n"))
		}
	}
}
