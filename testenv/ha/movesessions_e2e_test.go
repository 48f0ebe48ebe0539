//go:build e2e

package ha_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"valkey/testenv"
	"valkey/testenv/ha"
	"valkey/testenv/traffic"
)

func TestSessionsContinueThroughAMove(t *testing.T) {
	t.Parallel()
	for _, program := range []testenv.Program{testenv.Valkey, testenv.Redis, testenv.Redis8} {
		t.Run(program.String(), func(t *testing.T) {
			t.Parallel()
			op, old := newMovingFleet(t, program)
			front := startFront(t, password, "--keep-sessions", "--name", ha.Name, "--sentinel-user", user,
				"--sentinels", strings.Join(op.SentinelAddrs(), ","))
			front.User, front.Password = user, password
			says(t, front, "PONG", "PING")
			f := keptFleet{op.Fleet, t, front}

			f.moveUnderLoad("in", func() { op.succeeds("cut-over", "--yes") })
			if !strings.Contains(op.ask(old, "INFO", "server"), "redis_version:7.0") {
				f.moveUnderLoad("back", func() { op.succeeds("go-back", "--yes") })
				f.moveUnderLoad("again", func() { op.succeeds("cut-over", "--yes") })
			}
		})
	}
}

// moveUnderLoad runs a task of a move under an application, and under sessions in every state. Their keys begin with
// prefix.
func (f keptFleet) moveUnderLoad(prefix string, task func()) {
	t := f.t
	login := "AUTH " + user + " " + password + " => OK; "
	script := func(text string) []string { return lines(strings.ReplaceAll(text, "~", prefix)) }
	tale := func(before, after string) story { return story{script(login + before), script(after)} }
	scanner := f.connect(script(login + "EVAL \"for i = 1, 500 do redis.call('SADD', '~', 'm' .. i) end\" 0 => $-1")...)
	finishScan := scanner.scanHalf("SSCAN", prefix)
	digest := fmt.Sprint(scanner.Do("SCRIPT", "LOAD", "return '"+prefix+"'"))
	torn := f.connect(lines(login + "PING => PONG")...)
	_ = torn.Send([]byte("*2\r\n$4\r\nECHO\r\n$4\r\nto"))
	writer := f.connect(script(login + "SET ~k v => OK")...)
	monitor := f.connect(lines(login + "MONITOR => OK")...)

	client := redis.NewClient(&redis.Options{
		Addr: f.front.Addr, Username: user, Password: password, MaxRetries: -1, ReadTimeout: testenv.Patience,
	})
	application := traffic.NewApplication(t.Context(), time.Millisecond)
	defer application.Stop()
	f.tell([]story{
		{
			lines("HELLO 3 AUTH " + user + " " + password + " SETNAME me => proto; SELECT 2 => OK"),
			lines("CLIENT GETNAME => me; CLIENT INFO => db=2; GET none => _"),
		},
		tale("RESET => RESET", "PING => NOAUTH"),
		tale("WATCH ~w => OK", "MULTI => OK; SET ~w 1 => QUEUED; EXEC => *-1; MULTI => OK; SET ~w 1; EXEC; => QUEUED; => OK"),
		tale("MULTI => OK; INCR ~n => QUEUED", "INCR ~n => QUEUED; EXEC => [1 2]"),
		tale("BLPOP ~list 0; ECHO behind", "=> [~list x]; => behind"),
		tale("XREAD BLOCK 0 STREAMS ~stream $", "=> 5-5"),
		tale("PSUBSCRIBE ~n* => psubscribe", "=> [pmessage ~n* ~news x]; PING => pong"),
		tale("HELLO 3 => proto; CLIENT TRACKING ON => OK; GET ~cached => _", "=> [invalidate _]; PING => PONG"),
	}, 2, func() {
		application.Counter(prefix+" counter", client)
		application.Queue(prefix+" queue", client, client, 2, popMax)
		if err := application.Channel(prefix+" channel", client, client); err != nil {
			t.Fatal(err)
		}
		task()
		f.connect(script(login + "RPUSH ~list x => 1; XADD ~stream 5-5 f v => 5-5; PUBLISH ~news x => 1")...)
	})
	application.Check(t, "the move "+prefix)
	torn.play("rn", "=> torn")
	if replicas := fmt.Sprint(writer.Do("WAIT", 2, 0)); replicas < "2" {
		t.Errorf("WAIT for a write on the former primary returns %s", replicas)
	}
	scanner.play("EVALSHA " + digest + " 0 => " + prefix)
	if found := finishScan(); found != 500 {
		testenv.Lost(t, "of 500 members the scan has found %d", found)
	}
	if _, err := monitor.ReadAll(); err != nil {
		t.Errorf("a monitor stays with the former primary: %v", err)
	}
}
