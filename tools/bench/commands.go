package main

import (
	"errors"
	"fmt"
	"strings"

	"valkey/testenv"
)

// times is a command that is sent n times over one connection. A # in it stands for a twelve-digit number, which takes
// each value from first to first+n-1 once, in a scattered order.
type times struct {
	command  string
	first, n int
}

const (
	million = 1_000_000
	some    = 200_000
	few     = 3000
	stride  = 611_953 // A prime, so that i*stride%n visits every number below n.

	fillPipeline, commandPipeline = 1000, 16
)

// commandGroups lists commands that the sweep (sweep.go) leaves out, or runs only on smaller values. In each group,
// fill creates the data and measure is timed. Each group gets a fresh server.
var commandGroups = []struct{ fill, measure []times }{
	{
		fill:    []times{{"SADD a element:#", 0, million}, {"SADD b element:#", million / 2, million}},
		measure: []times{{"SISMEMBER a element:#", 0, some}, {"SINTER a b", 0, 5}, {"SMEMBERS a", 0, 5}},
	},
	{
		fill: []times{{"SETBIT a 799999999 1", 0, 1}, {"BITOP NOT a a", 0, 1}, {"BITOP NOT b a", 0, 1}},
		measure: []times{
			{"BITCOUNT a", 0, 50}, {"BITPOS a 0", 0, 50}, {"BITOP AND d a b", 0, 10}, {"BITOP XOR d a b", 0, 10},
		},
	},
	{
		fill: []times{{"SET key:# value EX 9000", 0, few}, {"GET key:#", 0, few}, {"HSET hash # value", 0, few}},
		measure: []times{
			{"INFO", 0, few}, {"INFO all", 0, few}, {"INFO everything", 0, few}, {"INFO server", 0, few},
			{"INFO clients", 0, few}, {"INFO memory", 0, few}, {"INFO persistence", 0, few}, {"INFO stats", 0, few},
			{"INFO replication", 0, few}, {"INFO cpu", 0, few}, {"INFO commandstats", 0, few}, {"INFO keyspace", 0, few},
		},
	},
}

// measureCommands measures the server's CPU time for each command of commandGroups that -match selects.
func measureCommands(o options, s *side) error {
	for _, g := range commandGroups {
		var rows []times
		for _, t := range g.measure {
			if o.match.MatchString(t.command) {
				rows = append(rows, t)
			}
		}
		if len(rows) == 0 {
			continue
		}
		err := withServer(o, s.path, func(srv *testenv.Server) error {
			if err := send(srv, g.fill...); err != nil {
				return err
			}
			for _, t := range rows {
				cpu, err := t.cost(srv, commandPipeline)
				if err != nil {
					return err
				}
				s.add(t.name()+": CPU µs/op", cpu)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// send sends commands whose cost does not matter.
func send(srv *testenv.Server, all ...times) error {
	for _, t := range all {
		if _, err := t.cost(srv, fillPipeline); err != nil {
			return err
		}
	}
	return nil
}

func (t *times) name() string { return t.command[:min(len(t.command), 30)] }

// cost sends the commands in batches of pipeline, and returns the server's CPU time per command in µs.
func (t *times) cost(srv *testenv.Server, pipeline int) (float64, error) {
	c, err := testenv.Dial(srv.Addr)
	if err != nil {
		return 0, err
	}
	defer c.Close()
	before, err := testenv.CPUTime(srv.PID())
	one, digits := t.encode()
	var batch []byte
	for i := 0; i < t.n && err == nil; {
		batch = batch[:0]
		from := i
		for ; i < min(from+pipeline, t.n); i++ {
			for _, at := range digits {
				setDigits(one[at:], t.first+i*stride%t.n)
			}
			batch = append(batch, one...)
		}
		err = ask(c, batch, i-from)
	}
	after, err2 := testenv.CPUTime(srv.PID())
	if err := errors.Join(err, err2); err != nil {
		return 0, fmt.Errorf("%s: %w", t.command, err)
	}
	return micros(after-before) / float64(t.n), nil
}

// encode returns the command in RESP, and the offset of each number placeholder in it.
func (t *times) encode() (one []byte, digits []int) {
	var args []any
	for word := range strings.FieldsSeq(strings.ReplaceAll(t.command, "#", strings.Repeat("#", keyDigits))) {
		args = append(args, word)
	}
	one = testenv.AppendCommand(nil, args...)
	for at := 0; at < len(one); at++ {
		if one[at] == '#' {
			digits = append(digits, at)
			at += keyDigits
		}
	}
	return one, digits
}

// ask sends the encoded commands and reads n replies, none of which may be an error.
func ask(c *testenv.Client, commands []byte, n int) error {
	err := c.Send(commands)
	for ; n > 0 && err == nil; n-- {
		var reply any
		reply, err = c.Read()
		if e, bad := reply.(testenv.Error); bad {
			err = fmt.Errorf("the server answered %s", e)
		}
	}
	return err
}
