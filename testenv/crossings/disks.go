package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// disk is a process's data folder. Once it is formatted, it is an ext4 file system in an image file, which can
// simulate a power cut.
type disk struct {
	dir       string
	formatted bool
	// held is the set of the clients' numbered writes ever seen in the disk's files, except those that the operator has
	// removed by hand.
	held map[int64]bool
}

// ioctlShutdown is the ioctl that shuts a file system down. With shutdownNoLogFlush it flushes neither data nor
// journal.
const (
	ioctlShutdown      = 0x8004587d
	shutdownNoLogFlush = 2
)

func (d *disk) image() string { return d.dir + ".img" }

func runTool(name string, args ...string) error {
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", name, err, out)
	}
	return nil
}

// format mounts a new, empty file system.
func (d *disk) format() error {
	d.formatted = true
	d.held = map[int64]bool{}
	if err := errors.Join(os.RemoveAll(d.image()), os.WriteFile(d.image(), nil, 0o644)); err != nil {
		return err
	}
	if err := runTool("mkfs.ext4", "-q", "-m", "0", "-b", "4096", d.image(), fmt.Sprint(diskBytes>>10, "k")); err != nil {
		return err
	}
	return d.mount()
}

// mount turns off ext4's safety nets for programs that forget to fsync: the commit every five seconds, and the flush of
// a file that replaces another.
func (d *disk) mount() error {
	return runTool("mount", "-o", "loop,commit=300,noauto_da_alloc", d.image(), d.dir)
}

// unmount also frees the loop device.
func (d *disk) unmount() error { return runTool("umount", d.dir) }

// onRoot calls do with a file descriptor of the disk's root folder.
func (d *disk) onRoot(do func(fd int) error) error {
	root, err := os.Open(d.dir)
	if err != nil {
		return err
	}
	defer root.Close()
	return do(int(root.Fd()))
}

// sync writes everything to the image, as the kernel does by itself after some seconds.
func (d *disk) sync() error {
	if !d.formatted {
		return nil
	}
	return d.onRoot(unix.Syncfs)
}

// cutPower stops all further writes to the image. Data that was not synced is gone once the disk is remounted.
func (d *disk) cutPower() error {
	return d.onRoot(func(fd int) error { return unix.IoctlSetPointerInt(fd, ioctlShutdown, shutdownNoLogFlush) })
}

// remount replays the file system's journal, as a machine does when it boots. No process may be using the disk. It
// mounts a copy of the image, because another mount namespace may keep the shut-down file system alive.
func (d *disk) remount() error {
	if err := d.unmount(); err != nil {
		return err
	}
	next := d.image() + ".next"
	if err := errors.Join(runTool("cp", "--sparse=always", d.image(), next), os.Rename(next, d.image())); err != nil {
		return err
	}
	return d.mount()
}

func (d *disk) filler() string { return filepath.Join(d.dir, "filler") }

// cramp fills the disk until only leave bytes are free.
func (d *disk) cramp(leave int64) error {
	var stat unix.Statfs_t
	if err := errors.Join(d.uncramp(), unix.Statfs(d.dir, &stat)); err != nil {
		return err
	}
	file, err := os.Create(d.filler())
	if err != nil {
		return err
	}
	defer file.Close()
	return errors.Join(unix.Fallocate(int(file.Fd()), 0, 0, max(int64(stat.Bavail)*stat.Bsize-leave, 1)), file.Sync())
}

func (d *disk) uncramp() error { return os.RemoveAll(d.filler()) }

func diskOf(p *process) *disk { return &disk{dir: p.dataDir()} }

func (t *trial) formatDisk(d *disk) error {
	if err := d.format(); err != nil {
		return err
	}
	t.cleanups = append(t.cleanups, d.unmount)
	return nil
}

// giveDisks puts each server's data on a disk of its own.
func giveDisks(t *trial) error {
	for _, m := range t.machines {
		m.disk = diskOf(m.server)
		if err := t.formatDisk(m.disk); err != nil {
			return err
		}
	}
	return nil
}

// tryPowerCut checks that a simulated power cut works on this machine: synced data must survive, and unsynced data must
// not.
func tryPowerCut(parent string) (err error) {
	d := &disk{dir: filepath.Join(parent, "disk")}
	defer func() { err = errors.Join(err, os.RemoveAll(d.dir), os.RemoveAll(d.image())) }()
	if err := errors.Join(os.Mkdir(d.dir, 0o755), d.format()); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, d.unmount()) }()
	synced, unsynced := filepath.Join(d.dir, "synced"), filepath.Join(d.dir, "unsynced")
	err = errors.Join(os.WriteFile(synced, []byte("kept"), 0o644), d.sync(),
		os.WriteFile(unsynced, []byte("lost"), 0o644), d.cutPower(), d.remount())
	if err != nil {
		return err
	}
	if _, err := os.Stat(unsynced); !errors.Is(err, fs.ErrNotExist) {
		return errors.New("a power cut has kept a file that was not synced")
	}
	_, err = os.Stat(synced)
	return err
}
