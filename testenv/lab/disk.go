package lab

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

// Disk is an ext4 file system in a sparse image file. It needs loop devices and mkfs.ext4.
type Disk struct {
	// Dir is where the disk is mounted.
	Dir   string
	Image string
}

// ioctlShutdown shuts a file system down, after which every access fails with EIO. Its argument says what is flushed.
const (
	ioctlShutdown = 0x8004587d
	flushAll      = 0
	flushNothing  = 2
)

// DiskAt returns a disk for the folder dir, with its image beside that. It is not yet formatted.
func DiskAt(dir string) *Disk { return &Disk{Dir: dir, Image: dir + ".img"} }

// Format mounts a new, empty file system, which reserves nothing for root.
func (d *Disk) Format(bytes int64) error {
	err := errors.Join(os.MkdirAll(d.Dir, 0o755), os.RemoveAll(d.Image), os.WriteFile(d.Image, nil, 0o644))
	if err != nil {
		return err
	}
	if err := runTool("mkfs.ext4", "-q", "-m", "0", "-b", "4096", d.Image, fmt.Sprint(bytes>>10, "k")); err != nil {
		return err
	}
	return d.mount()
}

// FormatInMemory is like Format, but mounts a tmpfs, which gives files all of its bytes. It can only be filled.
func (d *Disk) FormatInMemory(bytes int64) error {
	return errors.Join(os.MkdirAll(d.Dir, 0o755), unix.Mount("lab", d.Dir, "tmpfs", 0, fmt.Sprint("size=", bytes)))
}

// mount turns off ext4's safety nets for programs that forget to fsync: the commit every five seconds, and the flush of
// a file that replaces another.
func (d *Disk) mount() error {
	return runTool("mount", "-o", "loop,commit=300,noauto_da_alloc", d.Image, d.Dir)
}

// Unmount also frees the loop device.
func (d *Disk) Unmount() error { return unix.Unmount(d.Dir, unix.MNT_DETACH) }

// Remount replays the file system's journal, as a machine does when it boots. No process may be using the disk. It
// mounts a copy of the image, because another mount namespace may keep the shut-down file system alive.
func (d *Disk) Remount() error {
	if err := d.Unmount(); err != nil {
		return err
	}
	next := d.Image + ".next"
	if err := errors.Join(runTool("cp", "--sparse=always", d.Image, next), os.Rename(next, d.Image)); err != nil {
		return err
	}
	return d.mount()
}

// Sync writes everything to the image, as the kernel does by itself after some seconds.
func (d *Disk) Sync() error { return d.onRoot(unix.Syncfs) }

// CutPower stops all further writes to the image. Data that was not synced is gone after Remount.
func (d *Disk) CutPower() error { return d.shutDown(flushNothing) }

// Fail makes every access fail until Remount. What was written before is kept.
func (d *Disk) Fail() error { return d.shutDown(flushAll) }

// Abort makes the disk read-only until Remount, also for open files, as the kernel does after a storage error.
func (d *Disk) Abort() error { return runTool("mount", "-o", "remount,abort", d.Dir) }

func (d *Disk) shutDown(flush int) error {
	return d.onRoot(func(fd int) error { return unix.IoctlSetPointerInt(fd, ioctlShutdown, flush) })
}

func (d *Disk) onRoot(do func(fd int) error) error {
	root, err := os.Open(d.Dir)
	if err != nil {
		return err
	}
	defer root.Close()
	return do(int(root.Fd()))
}

// Hang blocks every write. A blocked process cannot even be killed, so a shell holds the freeze, and lifts it when its
// input closes: at the repair, or when this program dies.
func (d *Disk) Hang() (Repair, error) {
	holder := exec.Command("sh", "-c", `trap '' PIPE; fsfreeze -f "$0" || exit; echo; read -r _; fsfreeze -u "$0"`, d.Dir)
	holder.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	input, err1 := holder.StdinPipe()
	output, err2 := holder.StdoutPipe()
	if err := errors.Join(err1, err2, holder.Start()); err != nil {
		return nil, err
	}
	thaw := func() error { return errors.Join(input.Close(), holder.Wait()) }
	if _, err := output.Read(make([]byte, 1)); err != nil {
		return nil, fmt.Errorf("freeze %s: %w", d.Dir, errors.Join(err, thaw()))
	}
	return thaw, nil
}

func (d *Disk) filler() string { return filepath.Join(d.Dir, "filler") }

// Cramp fills the disk until only leave bytes are free.
func (d *Disk) Cramp(leave int64) error {
	var stat unix.Statfs_t
	if err := errors.Join(d.Free(), unix.Statfs(d.Dir, &stat)); err != nil {
		return err
	}
	file, err := os.Create(d.filler())
	if err != nil {
		return err
	}
	defer file.Close()
	return errors.Join(unix.Fallocate(int(file.Fd()), 0, 0, max(int64(stat.Bavail)*stat.Bsize-leave, 1)), file.Sync())
}

// Fill leaves no room. It takes the last blocks by writing, because their count is inexact while a process writes.
func (d *Disk) Fill() error {
	const lastBytes = 1 << 20
	if err := errors.Join(d.Sync(), d.Cramp(lastBytes)); err != nil && !errors.Is(err, syscall.ENOSPC) {
		return err
	}
	filler, err := os.OpenFile(d.filler(), os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	defer filler.Close()
	for page := make([]byte, os.Getpagesize()); err == nil; {
		_, err = filler.Write(page)
	}
	if errors.Is(err, syscall.ENOSPC) {
		return nil
	}
	return err
}

// Free undoes Cramp and Fill.
func (d *Disk) Free() error { return os.RemoveAll(d.filler()) }

// TryDisks checks, in the folder parent, that a power cut works on this machine: synced data must survive, and unsynced
// data must not.
func TryDisks(parent string) (err error) {
	const bytes = 16 << 20
	d := DiskAt(filepath.Join(parent, "disk"))
	defer func() { err = errors.Join(err, os.RemoveAll(d.Dir), os.RemoveAll(d.Image)) }()
	if err := d.Format(bytes); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, d.Unmount()) }()
	synced, unsynced := filepath.Join(d.Dir, "synced"), filepath.Join(d.Dir, "unsynced")
	err = errors.Join(os.WriteFile(synced, []byte("kept"), 0o644), d.Sync(),
		os.WriteFile(unsynced, []byte("lost"), 0o644), d.CutPower(), d.Remount())
	if err != nil {
		return err
	}
	if _, err := os.Stat(unsynced); !errors.Is(err, fs.ErrNotExist) {
		return errors.New("a power cut has kept a file that was not synced")
	}
	_, err = os.Stat(synced)
	return err
}

func runTool(name string, args ...string) error {
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", name, err, out)
	}
	return nil
}
