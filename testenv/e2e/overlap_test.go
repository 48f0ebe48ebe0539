//go:build e2e

package e2e

import (
	"fmt"
	"testing"

	"valkey/testenv"
)

// slowPrimary returns a strict fleet whose primary takes the given microseconds for each write to its AOF.
func slowPrimary(t *testing.T, micros string, args ...string) (primary, replica *strictNode) {
	t.Helper()
	a, b, _ := strictTrio(t, append(args, "--appendonly", "yes", "--appendfsync", "always",
		"--enable-debug-command", "yes")...)
	begins(t, a.admin.Do("DEBUG", "AOF-FLUSH-SLEEP", micros), "OK")
	return a, b
}

// briefFlush is short enough that the event loops never wait for it as for a disk that hangs.
const briefFlush = "30000"

func TestStrictReplicaHasAWriteBeforeThePrimarysDisk(t *testing.T) {
	a, b := slowPrimary(t, "100000")
	c, tries := a.Client(t), 0
	testenv.Eventually(t, deadline, "a replica is ahead of the primary's file", func() bool {
		tries++
		value := fmt.Sprint("value-", tries, ".")
		if err := c.Send(testenv.AppendCommand(nil, "SET", "k", value)); err != nil {
			t.Fatal(err)
		}
		testenv.Eventually(t, deadline, "the replica has the write", func() bool { return b.hasLogged(value) })
		isAhead := !a.hasLogged(value)
		begins(t, next(t, c), "OK")
		return isAhead
	})
}

// Each request has the value as %s, and shows it in its first reply or depends on it.
func TestStrictReplyWaitsForThePrimarysDisk(t *testing.T) {
	a, _ := slowPrimary(t, briefFlush, "--io-threads", "4")
	for i, request := range []string{
		"SET k %s",
		"CLIENT REPLY SKIP\r\nSET k %s\r\nGET k",
		`EVAL "server.set_repl(server.REPL_AOF) return server.call('SET', 'local', ARGV[1])" 0 %s`,
		`FUNCTION LOAD "#!lua name=lib\nserver.register_function('f', function() return '%s' end)"`,
		"SET k %s\r\nCONFIG SET min-sync-replicas 0",
	} {
		c, value := a.Client(t), fmt.Sprint("value-", i)
		if err := c.Send(fmt.Appendf(nil, request+"\r\n", value)); err != nil {
			t.Fatal(err)
		}
		reply := next(t, c)
		if !a.hasLogged(value) {
			testenv.Lost(t, "%q is answered with %v before the primary's log has it", request, reply)
		}
	}
}

func TestStrictReadShowsOnlyWhatThePrimarysDiskHas(t *testing.T) {
	a, _ := slowPrimary(t, briefFlush, "--io-threads", "4")
	writer, reader := a.Client(t), a.Client(t)
	for i := range 5 {
		value := fmt.Sprint("value-", i)
		if err := writer.Send(testenv.AppendCommand(nil, "SET", "k", value)); err != nil {
			t.Fatal(err)
		}
		testenv.Eventually(t, deadline, "the write shows", func() bool { return fmt.Sprint(reader.Do("GET", "k")) == value })
		if !a.hasLogged(value) {
			testenv.Lost(t, "%s is read before the primary's log has it", value)
		}
	}
}

func TestStrictMessageFollowsTheWriteThatItAnnounces(t *testing.T) {
	a, _ := slowPrimary(t, briefFlush, "--io-threads", "4")
	for subscribe, publish := range map[string]string{"SUBSCRIBE": "PUBLISH", "SSUBSCRIBE": "SPUBLISH"} {
		listener, value := a.Client(t), "value-"+publish
		listener.Do(subscribe, "news")
		if err := a.Client(t).Send([]byte("SET k " + value + "\r\n" + publish + " news done\r\n")); err != nil {
			t.Fatal(err)
		}
		message := next(t, listener)
		if !a.hasLogged(value) {
			testenv.Lost(t, "%v arrives before the primary's log has the write", message)
		}
	}
}

// The replicas have the write first, which is all that either command waits for.
func TestStrictPrimaryAnswersBeforeItLeaves(t *testing.T) {
	for _, command := range []string{"SHUTDOWN NOSAVE", "FAILOVER TIMEOUT 1400"} {
		t.Run(command, func(t *testing.T) {
			a, _ := slowPrimary(t, briefFlush)
			c := a.Client(t)
			if err := c.Send([]byte("SET k last\r\n" + command + "\r\n")); err != nil {
				t.Fatal(err)
			}
			begins(t, next(t, c), "OK")
			if !a.hasLogged("last") {
				testenv.Lost(t, "the write is acknowledged before the primary's log has it")
			}
		})
	}
}
