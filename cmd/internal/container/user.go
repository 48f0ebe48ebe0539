package container

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
)

// account is the user that the servers run as.
type account struct{ uid, gid int }

// serverAccount returns the user valkey, if this process is root and should become that user.
func serverAccount() (a account, ok bool) {
	u, err := user.Lookup("valkey")
	if os.Getuid() != 0 || err != nil {
		return a, false
	}
	uid, uidErr := strconv.Atoi(u.Uid)
	gid, gidErr := strconv.Atoi(u.Gid)
	return account{uid, gid}, uidErr == nil && gidErr == nil
}

// become switches the process to the account, giving up root permanently.
func (a account) become() error {
	if err := syscall.Setgroups(nil); err != nil {
		return err
	}
	if err := syscall.Setgid(a.gid); err != nil {
		return err
	}
	return syscall.Setuid(a.uid)
}

// takeOver makes the account the owner of a folder and of all in it. It follows no symbolic link, and continues past
// files that it cannot change, such as a configuration mounted read-only.
func (a account) takeOver(dir string) (first error) {
	// The callback never returns an error.
	_ = filepath.WalkDir(dir, func(name string, entry fs.DirEntry, err error) error {
		var info fs.FileInfo
		if err == nil {
			info, err = entry.Info()
		}
		if err == nil && int(info.Sys().(*syscall.Stat_t).Uid) != a.uid {
			err = os.Lchown(name, a.uid, -1)
		}
		if first == nil && !errors.Is(err, syscall.EROFS) {
			first = err
		}
		return nil
	})
	return first
}

// dropRoot chowns the working folder to the user valkey and switches to that user. A container may lack the
// capabilities for either step; that causes only a warning, and the server decides whether it can run.
func dropRoot() {
	a, ok := serverAccount()
	if !ok {
		return
	}
	if dir, err := syscall.Getwd(); err == nil && dir != "/" {
		if err := a.takeOver(dir); err != nil {
			fmt.Fprintf(os.Stderr, "Warning: cannot give %s to the user valkey: %v\n", dir, err)
		}
	}
	if err := a.become(); err != nil {
		fmt.Fprintf(os.Stderr, "Warning: the server runs as root, because it cannot switch to the user valkey: %v. "+
			"Start the container with --user %d:%d.\n", err, a.uid, a.gid)
	}
}
