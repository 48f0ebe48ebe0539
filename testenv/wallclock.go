package testenv

import (
	"bytes"
	"context"
	"debug/elf"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

// Linux has no wall clock for a single process: time namespaces shift only the monotonic ones. But programs read the
// time through the vDSO, and a write to that mapping changes one process's private copy. So the harness diverts
// clock_gettime there, which needs nothing of the program and leaves the machine's clock alone.

// shiftedClock is x86-64 machine code that replaces clock_gettime. For CLOCK_REALTIME (clock id 0), it adds the number
// of seconds that is stored in the 8 bytes before the code.
const shiftedClock = "" +
	"\x48\x8b\x15\xf1\xff\xff\xff" + // mov rdx, [rip-15]
	"\x31\xc9" + //                     xor ecx, ecx
	"\x39\xcf" + //                     cmp edi, ecx
	"\x48\x0f\x45\xd1" + //             cmovne rdx, rcx
	"\xb8\xe4\x00\x00\x00" + //         mov eax, SYS_clock_gettime
	"\x0f\x05" + //                     syscall
	"\x48\x01\x16" + //                 add [rsi], rdx
	"\xc3" //                           ret

const (
	shiftBytes = 8
	jumpOpcode = 0xe9
	jumpBytes  = 5
)

// StepClock is like ShiftClock, but skips the test on a machine where ShiftClock cannot work.
func (p *Process) StepClock(t testing.TB, shift time.Duration) {
	t.Helper()
	if err := CanShiftClocks(); err != nil {
		t.Skipf("SKIPPED: the wall clock of a process cannot be stepped here: %v", err)
	}
	if err := p.ShiftClock(shift); err != nil {
		t.Fatal(err)
	}
}

// CanShiftClocks says why ShiftClock cannot work on this machine, or returns nil.
func CanShiftClocks() error {
	if runtime.GOARCH != "amd64" {
		return errors.New("it is written for x86-64")
	}
	v, err := openVDSO(os.Getpid())
	if err != nil {
		return err
	}
	defer v.memory.Close()
	_, err = os.ReadFile("/proc/self/syscall")
	// This trial write is harmless, because nothing in this process reads the shift. Some kernels refuse it.
	return errors.Join(err, v.setShift(0))
}

// ShiftClock steps the running process's wall clock, so that it is ahead of the machine's by the whole seconds of
// shift, which may be negative. Its monotonic clock is unaffected. The shift lasts until the next one, or an exec.
func (p *Process) ShiftClock(shift time.Duration) error {
	return shiftClock(p.Name, p.PID(), p.Signal, p.Running, shift)
}

// ShiftClockOf is like ShiftClock for a process that was started by something else, such as a container engine.
func ShiftClockOf(name string, pid int, shift time.Duration) error {
	signal := func(s syscall.Signal) { _ = syscall.Kill(pid, s) } // The process may have ended.
	running := func() bool { return syscall.Kill(pid, 0) == nil }
	return shiftClock(name, pid, signal, running, shift)
}

func shiftClock(name string, pid int, signal func(syscall.Signal), running func() bool, shift time.Duration) error {
	v, err := openVDSO(pid)
	if err != nil {
		return err
	}
	defer v.memory.Close()
	defer signal(syscall.SIGCONT)
	err = Poll(context.Background(), Patience, func() error {
		signal(syscall.SIGSTOP)
		switch stopped, inside := stoppedAt(pid, v.entry+1, v.entry+jumpBytes); {
		case inside:
			signal(syscall.SIGCONT)
		case stopped, !running():
			return nil
		}
		return fmt.Errorf("%s does not stop for a step of its clock", name)
	})
	if err != nil {
		return err
	}
	return errors.Join(v.setShift(shift), v.divert())
}

// stoppedAt reports whether all threads of a process are stopped, and whether any thread's instruction pointer is in
// [from, to).
func stoppedAt(pid int, from, to int64) (stopped, inside bool) {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*", pid)) // The pattern is well-formed.
	for _, thread := range threads {
		status, _ := os.ReadFile(thread + "/status") // If the thread has ended, the next poll does not list it.
		call, _ := os.ReadFile(thread + "/syscall")
		words := strings.Fields(string(call)) // The last word is the instruction pointer.
		if !bytes.Contains(bytes.ToLower(status), []byte("state:\tt")) || len(words) < 2 {
			return false, false
		}
		at, _ := strconv.ParseInt(words[len(words)-1], 0, 64)
		inside = inside || from <= at && at < to
	}
	return len(threads) > 0, inside
}

// vdso gives write access to the vDSO mapping of a process.
type vdso struct {
	memory *os.File
	// entry is the address of clock_gettime.
	entry int64
	// room is the address at which the clock's shift in seconds and the code shiftedClock are written. It is the first ELF
	// section header, which is unused by definition and large enough for both.
	room int64
}

// openVDSO opens the vDSO of process pid. It reads the layout from this process's vDSO, which is identical.
func openVDSO(pid int) (v vdso, err error) {
	start, _, err := findVDSO(pid)
	if err != nil {
		return v, err
	}
	image, err := ownVDSO()
	if err != nil {
		return v, err
	}
	file, err := elf.NewFile(bytes.NewReader(image))
	if err != nil {
		return v, err
	}
	var header elf.Header64
	_, headerErr := binary.Decode(image, binary.LittleEndian, &header)
	symbols, err := file.DynamicSymbols()
	i := slices.IndexFunc(symbols, func(s elf.Symbol) bool { return s.Name == "__vdso_clock_gettime" })
	if i < 0 || headerErr != nil {
		return v, errors.Join(err, headerErr, errors.New("the vDSO has no clock_gettime"))
	}
	v.entry, v.room = start+int64(symbols[i].Value), start+int64(header.Shoff)
	v.memory, err = os.OpenFile(fmt.Sprintf("/proc/%d/mem", pid), os.O_WRONLY, 0)
	return v, err
}

func findVDSO(pid int) (start, end int64, err error) {
	maps, err := os.ReadFile(fmt.Sprintf("/proc/%d/maps", pid))
	for line := range strings.Lines(string(maps)) {
		if strings.HasSuffix(line, "[vdso]\n") {
			_, err = fmt.Sscanf(line, "%x-%x", &start, &end)
			return start, end, err
		}
	}
	return 0, 0, errors.Join(err, errors.New("the process has no vDSO"))
}

func ownVDSO() ([]byte, error) {
	start, end, err := findVDSO(os.Getpid())
	if err != nil {
		return nil, err
	}
	memory, err := os.Open("/proc/self/mem")
	if err != nil {
		return nil, err
	}
	defer memory.Close()
	image := make([]byte, end-start)
	_, err = memory.ReadAt(image, start)
	return image, err
}

func (v vdso) setShift(shift time.Duration) error {
	_, err := v.memory.WriteAt(binary.LittleEndian.AppendUint64(nil, uint64(shift/time.Second)), v.room)
	return err
}

// divert makes clock_gettime jump to shiftedClock. It is idempotent.
func (v vdso) divert() error {
	code := v.room + shiftBytes
	if _, err := v.memory.WriteAt([]byte(shiftedClock), code); err != nil {
		return err
	}
	jump := binary.LittleEndian.AppendUint32([]byte{jumpOpcode}, uint32(code-(v.entry+jumpBytes)))
	_, err := v.memory.WriteAt(jump, v.entry)
	return err
}
