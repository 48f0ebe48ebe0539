//go:build e2e

package ha_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"valkey/testenv"
	"valkey/testenv/ha"
)

func (s *service) awaitPage(path, want string) {
	s.t.Helper()
	testenv.Eventually(s.t, testenv.Patience, path+" has "+want, func() bool {
		page, _ := fetchPage(s.http, path)
		return strings.Contains(page, want)
	})
}

// learnedFile waits until the front port has kept what it has learned.
func (s *service) learnedFile() string {
	s.t.Helper()
	var files []string
	testenv.Eventually(s.t, testenv.Patience, "the sentinels are kept", func() bool {
		files, _ = filepath.Glob(filepath.Join(filepath.Dir(s.link), "*.json"))
		return len(files) == 1
	})
	return files[0]
}

func TestFrontPortOutlivesTheSentinelsOfItsList(t *testing.T) {
	t.Parallel()
	f := ha.Start(t, ha.Options{})
	s := startService(t, f, "--keep-sessions", "--sentinels", f.Sentinels[2].Addr)
	s.awaitPage("/metrics", "redis_front_sentinels_reached 3")
	s.learnedFile()
	s.Kill()
	if err := f.Kill(syscall.SIGKILL, f.Sentinels[2]); err != nil {
		t.Fatal(err)
	}
	s.start()
	s.awaitPage("/metrics", "redis_front_sentinels_reached 2")
	s.reload("")
}

func TestOptionsDecideAtAReloadUntilAFleetHasBeenServed(t *testing.T) {
	t.Parallel()
	original, meant := ha.Start(t, ha.Options{}), ha.Start(t, ha.Options{})
	first := startService(t, original, "--sentinels", original.Sentinels[0].Addr)
	clone := startService(t, meant, "--sentinels", strings.Replace(meant.Sentinels[0].Addr, "127.0.0.1", "localhost", 1))
	talk{testenv.Connect(t, clone.addr), t}.play("SET fleet meant => OK")
	from, to := first.learnedFile(), clone.learnedFile()
	first.Kill()
	clone.Kill()
	if err := os.Rename(from, to); err != nil {
		t.Fatal(err)
	}
	talk{testenv.Connect(t, meant.Sentinels[0].Addr), t}.play("ACL SETUSER default resetpass >secret => OK")
	clone.spawn()
	clone.awaitPage("/ready", "NOAUTH")
	clone.password = "secret"
	clone.reload("")
	talk{testenv.Connect(t, clone.addr), t}.play("GET fleet => meant")
}

func TestOptionsDecideAtAReloadWithAListThatWasUsedEarlier(t *testing.T) {
	t.Parallel()
	former, meant := ha.Start(t, ha.Options{}), ha.Start(t, ha.Options{})
	first := startService(t, former, "--sentinels", former.Sentinels[0].Addr)
	s := startService(t, meant, "--keep-sessions", "--sentinels", meant.Sentinels[0].Addr)
	earlier := s.connect("SET fleet meant => OK")
	from, to := first.learnedFile(), s.learnedFile()
	first.Kill()
	s.reload("", "--sentinels", strings.Join(meant.SentinelAddrs(), ","))
	if err := os.Rename(from, to); err != nil {
		t.Fatal(err)
	}
	s.reload("")
	talk{testenv.Connect(t, s.addr), t}.play("GET fleet => meant")
	keptFleet{Fleet: meant, t: t}.failOver()
	earlier.play("GET fleet => meant")
}

func TestStrandedFrontPortIsOnlyAWarning(t *testing.T) {
	t.Parallel()
	f := ha.Start(t, ha.Options{})
	s := startService(t, f)
	shows := func(want string, words ...string) {
		args := append([]string{"--sentinel", strings.Join(f.SentinelAddrs(), ",")}, words...)
		testenv.Eventually(t, testenv.Patience, words[0]+" succeeds with "+want, func() bool {
			out, err := exec.Command(testenv.Ours.Tool(t, "valkey-cli"), args...).Output()
			return err == nil && strings.Contains(string(out), want)
		})
	}
	for _, n := range f.Sentinels {
		says(t, n, "OK", "ACL", "SETUSER", "front", "on", ">p", "+sentinel")
	}
	s.password = "p"
	s.reload("", "--sentinel-user", "front")
	shows("reaches 3 of 3 sentinels", "topology")
	s.awaitPage("/following", "200")
	for _, n := range f.Sentinels {
		says(t, n, "1", "ACL", "DELUSER", "front")
	}
	says(t, f.Settle(t), "stranded_front_ports:"+s.addr, "INFO", "clients")
	s.awaitPage("/following", "503")
	s.awaitPage("/ready", "200")
	s.awaitPage("/metrics", "redis_front_sentinels_reached 0")
	shows("[front-stranded]", "check")
	shows("[front-stranded]", "status", "--check")
	says(t, f.Sentinels[0], "can be reached. Warning: the front port at "+s.addr, "SENTINEL", "CKQUORUM", ha.Name)
}
