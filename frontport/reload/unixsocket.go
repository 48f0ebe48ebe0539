package reload

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"

	"golang.org/x/sys/unix"
)

// ListenUnix listens for clients on a Unix socket. It reuses the inherited socket if that is still the file at path. A
// perm of 0 leaves the permissions to the umask.
func (p *Process) ListenUnix(path string, perm fs.FileMode) (net.Listener, error) {
	if perm == 0 {
		mask := unix.Umask(int(fs.ModePerm))
		unix.Umask(mask)
		perm = fs.ModePerm &^ fs.FileMode(mask)
	}
	l, err := p.inherited.take(socketFileName(path), func() (net.Listener, error) {
		l, err := createSocket(path, perm)
		if err == nil {
			l.SetUnlinkOnClose(false) // The next process may need the file; see sockets.removeFiles.
		}
		return l, err
	})
	if err != nil {
		return nil, err
	}
	p.socketPath, p.socketPerm = path, perm
	return p.share(socketFileName(path), l)
}

// applyPermissions gives an inherited Unix socket the permissions of this process's options. It is the last step of a
// reload, since one that fails must change nothing.
func (p *Process) applyPermissions() error {
	if info, err := os.Lstat(p.socketPath); err == nil && info.Mode().Perm() != p.socketPerm {
		return os.Chmod(p.socketPath, p.socketPerm)
	}
	return nil
}

// socketFileName returns the key in sockets for the file at path, or "" if there is no file. A socket holds on to its
// inode, so a file that replaces it has another key.
func socketFileName(path string) string {
	var stat unix.Stat_t
	if unix.Lstat(path, &stat) != nil {
		return ""
	}
	return socketName("unix", fmt.Sprint(stat.Dev, ":", stat.Ino))
}

// removeFiles removes the files of the Unix sockets in s that are not in kept.
func (s sockets) removeFiles(kept sockets) {
	for name, fd := range s {
		bound, _ := unix.Getsockname(fd) // A failure yields nil.
		file, isUnix := bound.(*unix.SockaddrUnix)
		if _, isKept := kept[name]; isUnix && !isKept && socketFileName(file.Name) == name {
			_ = os.Remove(file.Name) // A file that stays is stale, and stops no start.
		}
	}
}

// createSocket listens on a new Unix socket, which never has other permissions than perm.
func createSocket(path string, perm fs.FileMode) (*net.UnixListener, error) {
	switch {
	case path[0] == '@':
		return nil, errors.New("any user could reach an abstract socket; name a file")
	case len(path) > pathBytesMax:
		return nil, fmt.Errorf("%s is longer than the %d bytes that a socket's path may have", path, pathBytesMax)
	}
	if err := removeStale(path); err != nil {
		return nil, err
	}
	// The umask is process-wide, but a front port creates no other file.
	defer unix.Umask(unix.Umask(int(fs.ModePerm &^ perm)))
	return net.ListenUnix("unix", &net.UnixAddr{Name: path, Net: "unix"})
}

// removeStale removes the socket that a killed process has left at path. Anything else there is an error.
func removeStale(path string) error {
	switch info, err := os.Lstat(path); {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case info.Mode().Type() != fs.ModeSocket:
		return fmt.Errorf("%s exists and is no socket", path)
	}
	switch conn, err := net.Dial("unix", path); {
	case errors.Is(err, unix.ECONNREFUSED):
		return os.Remove(path)
	case err == nil:
		_ = conn.Close() // Nothing was sent.
	case !errors.Is(err, unix.EAGAIN): // That is the answer of a listener whose queue is full.
		return fmt.Errorf("cannot tell whether the socket is in use: %w", err)
	}
	return fmt.Errorf("%s: %w", path, unix.EADDRINUSE)
}
