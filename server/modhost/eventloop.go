//go:build cgo

package modhost

import (
	"context"
	"encoding/binary"
	"errors"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// watchedFiles are the file descriptors that modules wait for. They have a separate epoll instance. A goroutine waits
// until one is ready, and then posts work to the mailbox that calls the modules.
type watchedFiles struct {
	epoll int
	// all is indexed by descriptor. It is nil, and epoll is not open, until the first file is added.
	all map[int]*watchedFile
}

type watchedFile struct {
	read, write callback
	data        unsafe.Pointer
}

// The bits of the API's masks.
const (
	fileReadable = 1 << iota
	fileWritable
)

func (f *watchedFile) interest(fd int) *unix.EpollEvent {
	ev := &unix.EpollEvent{Fd: int32(fd)}
	if f.read.exists() {
		ev.Events |= unix.EPOLLIN
	}
	if f.write.exists() {
		ev.Events |= unix.EPOLLOUT
	}
	return ev
}

// with returns a copy of f with function as its callback for the directions in mask.
func (f watchedFile) with(mask int, function callback) *watchedFile {
	if mask&fileReadable != 0 {
		f.read = function
	}
	if mask&fileWritable != 0 {
		f.write = function
	}
	return &f
}

func checkWatch(fd, mask int) error {
	switch {
	case fd < 0 || int64(fd) >= host.engine.Config.Maxclients+spareDescriptors:
		return syscall.ERANGE
	case mask&^(fileReadable|fileWritable) != 0:
		return syscall.EINVAL
	}
	return nil
}

func apiEventLoopAdd(fd, mask int, function callback, data unsafe.Pointer) error {
	w := &host.files
	if err := checkWatch(fd, mask); err != nil {
		return err
	}
	if !function.exists() {
		return syscall.EINVAL
	}
	if err := w.start(); err != nil {
		return err
	}
	f, err := w.all[fd], error(syscall.ENOENT)
	if f != nil {
		f = f.with(mask, function)
		err = unix.EpollCtl(w.epoll, unix.EPOLL_CTL_MOD, fd, f.interest(fd))
	}
	// Also reached if the module has closed an earlier file with this number without removing it.
	if errors.Is(err, syscall.ENOENT) {
		f = watchedFile{}.with(mask, function)
		err = unix.EpollCtl(w.epoll, unix.EPOLL_CTL_ADD, fd, f.interest(fd))
	}
	if err == nil {
		f.data, w.all[fd] = data, f
	}
	return withErrno(err)
}

func apiEventLoopDel(fd, mask int) error {
	w := &host.files
	if err := checkWatch(fd, mask); err != nil || w.all[fd] == nil {
		return withErrno(err)
	}
	f, op := w.all[fd].with(mask, callback{}), unix.EPOLL_CTL_MOD
	w.all[fd] = f
	if f.interest(fd).Events == 0 {
		op = unix.EPOLL_CTL_DEL
		delete(w.all, fd)
	}
	// This fails only for a closed file, which epoll has already dropped.
	_ = unix.EpollCtl(w.epoll, op, fd, f.interest(fd))
	return withErrno(nil)
}

// withErrno clears errno if err is nil, and returns err. It is for the functions that document an errno of 0 after a
// success.
func withErrno(err error) error {
	if err == nil {
		setErrno(syscall.Errno(0))
	}
	return err
}

func (w *watchedFiles) start() (err error) {
	if w.all != nil {
		return nil
	}
	stop, err := unix.Eventfd(0, unix.EFD_CLOEXEC)
	if err != nil {
		return err
	}
	if w.epoll, err = unix.EpollCreate1(unix.EPOLL_CLOEXEC); err != nil {
		_ = unix.Close(stop) // Nothing was written, so an error loses nothing.
		return err
	}
	w.all = map[int]*watchedFile{}
	host.engine.Workers.Go(func(ctx context.Context) { w.wait(ctx, stop) })
	return nil
}

// wait runs without the lock until ctx ends. The process ends then too, so the descriptors stay open.
func (w *watchedFiles) wait(ctx context.Context, stop int) {
	context.AfterFunc(ctx, func() {
		_, _ = unix.Write(stop, binary.NativeEndian.AppendUint64(nil, 1)) // A write to a fresh eventfd cannot fail.
	})
	fds := []unix.PollFd{{Fd: int32(w.epoll), Events: unix.POLLIN}, {Fd: int32(stop), Events: unix.POLLIN}}
	served := make(chan struct{}, 1)
	for ctx.Err() == nil {
		if _, err := unix.Poll(fds, -1); err != nil { // A signal has interrupted the poll.
			continue
		}
		postCallback(func() {
			w.serve()
			served <- struct{}{}
		})
		select {
		case <-served:
		case <-ctx.Done():
		}
	}
}

// serve calls the functions of the files that are ready now. Each may change what is watched.
func (w *watchedFiles) serve() {
	var ready [filesPerStep]unix.EpollEvent
	n, _ := unix.EpollWait(w.epoll, ready[:], 0) // After a failure the files are still ready, and are served next time.
	for _, ev := range ready[:max(n, 0)] {
		const broken = unix.EPOLLERR | unix.EPOLLHUP
		mask := cBool(ev.Events&(unix.EPOLLIN|broken) != 0)*fileReadable |
			cBool(ev.Events&(unix.EPOLLOUT|broken) != 0)*fileWritable
		if f := w.all[int(ev.Fd)]; f != nil && f.read.exists() && mask&fileReadable != 0 {
			callWithoutContext(f.read, uintptr(ev.Fd), uintptr(f.data), uintptr(mask))
		}
		if f := w.all[int(ev.Fd)]; f != nil && f.write.exists() && mask&fileWritable != 0 {
			callWithoutContext(f.write, uintptr(ev.Fd), uintptr(f.data), uintptr(mask))
		}
	}
}

// callWithoutContext calls a module function that takes no context. It still sets one up, as for any other callback,
// since the function may use a thread-safe context without locking it.
func callWithoutContext(function callback, args ...uintptr) {
	defer host.enter(nil, nil).leave()
	function.call(args...)
}

// apiEventLoopAddOneShot needs no lock.
func apiEventLoopAddOneShot(function callback, data unsafe.Pointer) error {
	if !function.exists() {
		return syscall.EINVAL
	}
	postCallback(func() { callWithoutContext(function, uintptr(data)) })
	return withErrno(nil)
}

// postCallback schedules run between two commands, as soon as background code may change the data (see package change).
func postCallback(run func()) { host.mailbox.post(func() { host.changes.start(nil, run) }) }
