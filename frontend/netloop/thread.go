package netloop

import (
	"os"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// A loop cannot be locked to an OS thread, because any loop may resume the engine's coroutines. The runtime seldom
// moves a busy goroutine, though. So a loop checks every few milliseconds which thread it is on, and moves its thread
// name and CPU affinity there.

const (
	// followEvery is how often a loop checks which OS thread it runs on. It matches how often a busy loop yields, which is
	// when it may move.
	followEvery = 8 * time.Millisecond
	// followLightEvery replaces followEvery under a light load without CPU affinity, when a late check only leaves a
	// thread wrongly named.
	followLightEvery = time.Second
	// unpinEvery is how often the affinity of all threads is reset, since a new thread may have inherited the loops' CPUs
	// from its parent.
	unpinEvery = time.Second
)

// Affinity says on which CPUs the loops run, and on which all other threads.
type Affinity struct{ Loops, Others unix.CPUSet }

// Affinity returns the CPUs of the server's threads, or nil if they are not pinned.
func (s *Server) Affinity() *Affinity { return s.threads.affinity }

// threads holds the settings for naming and pinning the threads that run the loops.
type threads struct {
	// affinity is nil if threads are not pinned.
	affinity *Affinity
	// name is the process's name, which every thread that runs no loop has.
	name      []byte
	nextUnpin time.Duration
}

func newThreads(affinity *Affinity) threads {
	name, _ := os.ReadFile("/proc/self/comm") // without /proc, no thread is renamed
	return threads{affinity: affinity, name: slices.DeleteFunc(name, func(b byte) bool { return b == '\n' })}
}

// followThread names and pins the loop's current thread, and resets the thread that it has left. It does nothing for a
// single unpinned loop, which needs no distinguishing name.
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

// pinAll sets the CPU affinity of every thread in the process.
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
