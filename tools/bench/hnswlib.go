package main

import (
	"bufio"
	_ "embed"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

//go:embed testdata/hnswlib.cc
var hnswlibSource string

// compileHnswlib builds the C++ benchmark harness for hnswlib in dir, and returns its path. If the compiler or the
// header is missing, it prints a notice and returns "".
func compileHnswlib(dir string) (string, error) {
	_, err1 := exec.LookPath("g++")
	_, err2 := os.Stat("/usr/include/hnswlib/hnswlib.h")
	if err := errors.Join(err1, err2); err != nil {
		fmt.Fprintf(os.Stderr, "SKIPPED: the comparison with hnswlib needs g++ and libhnswlib-dev: %v\n", err)
		return "", nil
	}
	path := filepath.Join(dir, "hnswlib")
	compiler := exec.Command("g++", "-O3", "-march=native", "-DNDEBUG", "-o", path, "-x", "c++", "-")
	compiler.Stdin = strings.NewReader(hnswlibSource)
	if out, err := compiler.CombinedOutput(); err != nil {
		return "", fmt.Errorf("compile the harness of hnswlib: %w\n%s", err, out)
	}
	return path, nil
}

// hnswlib is a running process of the C++ harness, which is driven through its standard input and output.
type hnswlib struct {
	process *exec.Cmd
	in      io.WriteCloser
	out     *bufio.Reader
}

func startHnswlib(path string, d *vectorData) (*hnswlib, error) {
	var args []string
	for _, n := range []int{d.count, timedQueries, d.dim, graphM, graphEFConstruction} {
		args = append(args, strconv.Itoa(n))
	}
	process := exec.Command(path, args...)
	process.Stderr = os.Stderr
	in, err1 := process.StdinPipe()
	out, err2 := process.StdoutPipe()
	if err := errors.Join(err1, err2, process.Start()); err != nil {
		return nil, err
	}
	return &hnswlib{process, in, bufio.NewReader(out)}, nil
}

func (h *hnswlib) build(d *vectorData) (seconds float64, err error) {
	if err := binary.Write(h.in, binary.NativeEndian, d.floats); err != nil {
		return 0, err
	}
	_, err = fmt.Fscan(h.out, &seconds)
	return seconds, err
}

func (h *hnswlib) search(_ *vectorData, ef, every, queries int) (seconds float64, docs []uint32, err error) {
	if _, err := fmt.Fprintln(h.in, neighbours, ef, every, queries); err != nil {
		return 0, nil, err
	}
	_, err = fmt.Fscan(h.out, &seconds)
	docs = make([]uint32, queries*neighbours)
	for i := 0; i < len(docs) && err == nil; i++ {
		_, err = fmt.Fscan(h.out, &docs[i])
	}
	return seconds, docs, err
}

func (h *hnswlib) close() {
	_ = h.in.Close() // End of input makes the harness exit.
	_ = h.process.Wait()
}
