package netloop

import (
	"os"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// A loop cannot be locked to a thread, because the engine's coroutines are resumed by any loop. The runtime seldom
// moves a busy goroutine, though. So a loop looks every few milliseconds at which thread it is on, and takes its name
// and its CPUs along.

const (
	// followEvery is as often as a busy loop yields, which is when it may move.
	followEvery = 8 * time.Millisecond
	// followLightEvery takes its place where only the name would follow, and the load is too light for it to matter.
	followLightEvery = time.Second
	// unpinEvery is how often other threads are freed of the loops' CPUs, which a new thread inherits from its parent.
	unpinEvery = time.Second
)

// Affinity says on which CPUs the loops run, and on which all other threads.
type Affinity struct{ Loops, Others unix.CPUSet }

// Affinity returns the CPUs of the server's threads, or nil if they are not pinned.
func (s *Server) Affinity() *Affinity { return s.threads.affinity }

// threads is what the loops of a server do to the threads that they run on.
type threads struct {
	affinity  *Affinity // nil leaves the CPUs alone
	name      []byte    // of the process, and of every thread that runs no loop
	nextUnpin time.Duration
}

func newThreads(affinity *Affinity) threads {
	name, _ := os.ReadFile("/proc/self/comm") // without /proc, no thread is renamed
	return threads{affinity: affinity, name: slices.DeleteFunc(name, func(b byte) bool { return b == '\n' })}
}

// followThread marks the loop's present thread, and unmarks the one that it has left. A single loop that is not pinned
// needs no name to be told apart.
func (l *Loop) followThread() {
	s := l.server
	if l.now < l.nextFollow || s.threads.affinity == nil && len(s.Loops()) == 1 {
		return
	}
	l.nextFollow = l.now + followEvery
	if s.threads.affinity == nil && s.merger.invited.Load() {
		l.nextFollow = l.now + followLightEvery
	}
	tid := unix.Gettid()
	if left := int(l.tid.Swap(int64(tid))); left != tid {
		s.threads.mark(tid, []byte("io_thd_"+strconv.Itoa(l.Index)), true)
		if left != 0 && !s.runsLoop(left) {
			s.threads.mark(left, s.threads.name, false)
		}
	}
	if l.Index == 0 && s.threads.affinity != nil && l.now >= s.threads.nextUnpin {
		s.threads.nextUnpin = l.now + unpinEvery
		s.pinAll()
	}
}

func (s *Server) runsLoop(tid int) bool {
	return slices.ContainsFunc(s.Loops(), func(l *Loop) bool { return l.tid.Load() == int64(tid) })
}

// pinAll gives every thread its CPUs.
func (s *Server) pinAll() {
	tasks, _ := os.ReadDir("/proc/self/task")
	for _, task := range tasks {
		if tid, err := strconv.Atoi(task.Name()); err == nil {
			s.threads.pin(tid, s.runsLoop(tid))
		}
	}
}

// mark names a thread and sets its CPUs. The main thread keeps its name, by which tools find the process.
func (t *threads) mark(tid int, name []byte, runsLoop bool) {
	if tid != os.Getpid() {
		_ = os.WriteFile("/proc/self/task/"+strconv.Itoa(tid)+"/comm", name, 0) // the thread may have ended
	}
	t.pin(tid, runsLoop)
}

func (t *threads) pin(tid int, runsLoop bool) {
	if t.affinity == nil {
		return
	}
	cpus := &t.affinity.Others
	if runsLoop {
		cpus = &t.affinity.Loops
	}
	_ = unix.SchedSetaffinity(tid, cpus) // the thread may have ended
}
