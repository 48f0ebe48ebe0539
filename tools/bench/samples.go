package main

import (
	"debug/elf"
	"debug/gosym"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"valkey/testenv"
)

// sampleHz is perf's sampling rate. It is not a multiple of any timer's rate, which would bias the samples.
const sampleHz = "4999"

// samples are call stacks of a server, taken evenly over its CPU time.
type samples struct {
	// stacks holds the program counters of each sample, innermost first.
	stacks    [][]uint64
	functions *gosym.Table
}

// sampleDuring profiles the server with perf while work runs.
func sampleDuring(srv *testenv.Server, work func() error) (*samples, error) {
	file := filepath.Join(srv.Dir, "samples")
	// perf samples as long as cat runs. Sampling has begun once cat echoes a byte, and ends when its input is closed.
	record := exec.Command("perf", "record", "--quiet", "--no-buildid", "-e", "cpu-clock", "-F", sampleHz, "-g",
		"-o", file, "-p", strconv.Itoa(srv.PID()), "--", "cat")
	var complaint strings.Builder
	record.Stderr = &complaint
	in, err1 := record.StdinPipe()
	out, err2 := record.StdoutPipe()
	if err := errors.Join(err1, err2, record.Start()); err != nil {
		return nil, err
	}
	_, err1 = in.Write([]byte{0})
	if _, err2 = out.Read(make([]byte, 1)); err2 == nil {
		err2 = work()
	}
	if err := errors.Join(err1, err2, in.Close(), record.Wait()); err != nil {
		return nil, fmt.Errorf("sample the server with perf: %w\n%s", err, &complaint)
	}
	text, err1 := exec.Command("perf", "script", "-i", file, "-F", "ip").Output()
	functions, base, err2 := functionsOf(fmt.Sprintf("/proc/%d/exe", srv.PID()))
	return &samples{parseStacks(string(text), base), functions}, errors.Join(err1, err2)
}

// parseStacks reads perf's stacks: an address per line, and an empty line after each stack.
func parseStacks(text string, base uint64) (stacks [][]uint64) {
	for block := range strings.SplitSeq(strings.TrimSpace(text), "\n\n") {
		var stack []uint64
		for word := range strings.FieldsSeq(block) {
			if offset, err := strconv.ParseUint(word, 16, 64); err == nil {
				stack = append(stack, base+offset)
			}
		}
		if len(stack) > 0 {
			stacks = append(stacks, stack)
		}
	}
	return stacks
}

// functionsOf reads the function table that a Go program keeps even when it is stripped. perf reports file offsets;
// adding base turns them into addresses.
func functionsOf(program string) (functions *gosym.Table, base uint64, err error) {
	f, err := elf.Open(program)
	if err != nil {
		return nil, 0, err
	}
	defer func() { _ = f.Close() }()
	lines, code := f.Section(".gopclntab"), f.Section(".text")
	if lines == nil || code == nil {
		return nil, 0, fmt.Errorf("%s is no Go program", program)
	}
	data, err := lines.Data()
	if err != nil {
		return nil, 0, err
	}
	functions, err = gosym.NewTable(nil, gosym.NewLineTable(data, code.Addr))
	return functions, code.Addr - code.Offset, err
}

// percentIn returns the percentage of the samples that have one of the named functions on their stack.
func (s *samples) percentIn(names []string) (float64, error) {
	var wanted []*gosym.Func
	for _, name := range names {
		f := s.functions.LookupFunc(name)
		if f == nil {
			return 0, fmt.Errorf("the server has no function %s", name)
		}
		wanted = append(wanted, f)
	}
	inside, placed := 0, 0
	for _, stack := range s.stacks {
		if slices.ContainsFunc(stack, func(pc uint64) bool { return slices.Contains(wanted, s.functions.PCToFunc(pc)) }) {
			inside++
		}
		if root := s.functions.PCToFunc(stack[len(stack)-1]); root != nil && root.Name == "runtime.goexit" {
			placed++
		}
	}
	if 2*placed <= len(s.stacks) {
		return 0, fmt.Errorf("only %d of %d samples have the whole stack of a goroutine", placed, len(s.stacks))
	}
	return 100 * float64(inside) / float64(len(s.stacks)), nil
}
