package main

import (
	"errors"
	"fmt"

	"valkey/testenv"
)

// measureBloom measures the CPU time of BF.ADD and BF.EXISTS against SADD and SISMEMBER in the same server, and counts
// the false positives of a filter at its capacity. Only our server has the module.
func measureBloom(o options, s *side) error {
	if s.name != "ours" {
		return nil
	}
	return withServer(o, s.path, func(srv *testenv.Server) error {
		if err := send(srv, times{"BF.RESERVE filter 0.01 1000000 NONSCALING", 0, 1}); err != nil {
			return err
		}
		for _, t := range []times{
			{"BF.ADD filter element:#", 0, million}, {"SADD set element:#", 0, million},
			{"BF.EXISTS filter element:#", 0, million}, {"SISMEMBER set element:#", 0, million},
		} {
			cpu, err := t.cost(srv, commandPipeline)
			if err != nil {
				return err
			}
			s.add(t.name()+": CPU µs/op", cpu)
		}
		wrong, err := countFalsePositives(srv)
		s.add("Bloom filter of 1 M items at 1 %: false positives, %", 100*float64(wrong)/million)
		return err
	}, "--loadmodule", "bf")
}

// countFalsePositives queries a million items that were never added, and returns how many the filter claims to have.
func countFalsePositives(srv *testenv.Server) (wrong int64, err error) {
	c, err := testenv.Dial(srv.Addr)
	if err != nil {
		return 0, err
	}
	defer c.Close()
	for from := 0; from < million; from += fillPipeline {
		args := []any{"BF.MEXISTS", "filter"}
		for i := range fillPipeline {
			args = append(args, from+i)
		}
		reply, err := c.Call(args...)
		answers, _ := reply.([]any)
		if err != nil || len(answers) != fillPipeline {
			return 0, errors.Join(err, fmt.Errorf("BF.MEXISTS replied %.80v", reply))
		}
		for _, a := range answers {
			if a == int64(1) {
				wrong++
			}
		}
	}
	return wrong, nil
}
