//go:build e2e

package ha_test

import (
	"crypto/sha1"
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"
)

func TestSlowScriptIsRefusedOnOtherConnections(t *testing.T) {
	t.Parallel()
	f, primary := startProtected(t, "")
	t.Cleanup(func() { _ = f.Kill(syscall.SIGKILL, primary) }) // The hung server would ignore SIGTERM.
	first := f.connect("PING => PONG")
	if err := f.SetDownAfter(t.Context(), 2*time.Second); err != nil {
		t.Fatal(err)
	}
	const script = "local n = redis.call('INCR', 'n') while ARGV[1] == 'hang' do end return n"
	eval, evalSHA := fmt.Sprintf("EVAL %q 0 ", script), fmt.Sprintf("EVALSHA %x 0 ", sha1.Sum([]byte(script)))
	first.play(eval + "hang => TOOSLOW")
	f.connect(eval+"hang => TOOSLOW", eval+"return => 1", evalSHA+"hang => TOOSLOW", evalSHA+"return => 2")
}

func TestRepeatedSlowPipelineIsCutShort(t *testing.T) {
	t.Parallel()
	f, primary := startProtected(t, "")
	t.Cleanup(func() { _ = f.Kill(syscall.SIGKILL, primary) })
	first := f.connect("PING => PONG")
	if err := f.SetDownAfter(t.Context(), 2*time.Second); err != nil {
		t.Fatal(err)
	}
	const call = `EVAL "local began = os.clock() while os.clock() < began + 0.6 do end return 1" 0`
	pipeline := []byte(strings.Repeat(call+"\r\n", 30))
	_ = first.Send(pipeline) // The replies show a failure.
	first.play("=> TOOSLOW")
	second := f.connect("PING => PONG")
	_ = second.Send(pipeline)
	second.play("=> 1", "=> TOOSLOW")
	third := f.connect("PING => PONG")
	_ = third.Send([]byte(call + "\r\n" + call + " other\r\n"))
	third.play("=> TOOSLOW", "=> TOOSLOW", call+" other => 1")
}
