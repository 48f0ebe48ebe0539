package main

import (
	"errors"
	"fmt"
	"strings"

	"valkey/testenv"
)

// times is a command that is sent many times over one connection. A # in it stands for a number of twelve digits: each
// from first on comes once, in a scattered order.
type times struct {
	command  string
	first, n int
}

const (
	million = 1_000_000
	some    = 200_000
	stride  = 611_953 // prime, so that steps of it meet every number

	fillPipeline, commandPipeline = 1000, 16
)

// commandGroups are the commands whose cost is measured: first what they need, then themselves. A group has a server
// of its own.
var commandGroups = []struct{ fill, measure []times }{
	{
		fill: []times{{"SADD a element:#", 0, million}, {"SADD b element:#", million / 2, million}},
		measure: []times{
			{"SINTERCARD 2 a b", 0, 5}, {"SINTERSTORE d a b", 0, 5}, {"SUNIONSTORE d a b", 0, 5}, {"SDIFFSTORE d a b", 0, 5},
			{"SINTER a b", 0, 5}, {"SUNION a b", 0, 3}, {"SMEMBERS a", 0, 3},
		},
	},
	{measure: []times{
		{"SADD new element:#", 0, million}, {"SISMEMBER new element:#", 0, some}, {"SPOP new", 0, some},
	}},
	{measure: []times{
		{"HSET new element:# xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx", 0, million},
		{"HGET new element:#", 0, some},
	}},
	{
		fill:    []times{{"ZADD a # element:#", 0, million}, {"ZADD b # element:#", million / 2, million}},
		measure: []times{{"ZUNIONSTORE d 2 a b", 0, 2}, {"ZINTERSTORE d 2 a b", 0, 2}},
	},
	{measure: []times{
		{"ZADD new # element:#", 0, million}, {"ZSCORE new element:#", 0, some}, {"ZRANK new element:#", 0, some},
		{"ZPOPMIN new", 0, some},
	}},
	{
		fill: []times{{"RPUSH a #", 0, million}},
		measure: []times{
			{"LPUSH new xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx", 0, some}, {"LPOP new", 0, some},
			{"LRANGE a 0 99", 0, some / 10}, {"LINDEX a 500000", 0, some},
			{"SORT a LIMIT 0 10", 0, 3}, {"SORT a STORE d", 0, 3}, {"SORT a ALPHA STORE d", 0, 2},
		},
	},
	{
		fill: []times{{"SETBIT a 799999999 1", 0, 1}, {"BITOP NOT a a", 0, 1}, {"BITOP NOT b a", 0, 1}},
		measure: []times{
			{"BITCOUNT a", 0, 50}, {"BITPOS a 0", 0, 50}, {"BITOP AND d a b", 0, 10}, {"BITOP XOR d a b", 0, 10},
		},
	},
	{
		fill: []times{
			{"PFADD a #", 0, 50_000}, {"PFADD b #", 0, 60_000}, {"PFADD c #", 0, 70_000}, {"PFADD d #", 0, 80_000},
			{"PFADD e #", 0, 90_000},
		},
		measure: []times{
			{"PFCOUNT a b c d e a b c d e", 0, 20_000}, {"PFMERGE m a b c d e", 0, 20_000}, {"PFADD a #", 0, some},
		},
	},
}

// measureCommands takes the server's CPU time of each command that match finds.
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

// cost sends the commands, so many at a time, and tells the server's CPU time for each in µs.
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

// encode returns the command as it is sent, and where the numbers in it begin.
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

// ask sends commands and reads their replies, none of which may be an error.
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
