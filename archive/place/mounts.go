package place

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// checkMounted fails if root is below a mount point of /etc/fstab at which nothing is mounted. An archive that began
// there would be on this machine's own disk, and hidden once the file server is back.
func checkMounted(root string) error {
	wanted, _ := os.ReadFile("/etc/fstab") // Without the file no mount is expected.
	present, err := os.ReadFile("/proc/self/mounts")
	if point := missingMount(root, string(wanted), string(present)); point != "" && err == nil {
		return fmt.Errorf("%s is not mounted, although /etc/fstab lists it: mount it, or remove that entry", point)
	}
	return nil
}

// missingMount returns a mount point at or above root that the table wanted has and the table present lacks, or "".
func missingMount(root, wanted, present string) string {
	mounted := mountPoints(present)
	root = resolveLinks(root)
	for _, point := range mountPoints(wanted) {
		resolved := resolveLinks(point)
		isAbove := resolved != "/" && strings.HasPrefix(root+"/", resolved+"/")
		if isAbove && !slices.Contains(mounted, point) && !slices.Contains(mounted, resolved) {
			return point
		}
	}
	return ""
}

// resolveLinks follows the symbolic links in that part of an absolute path which exists.
func resolveLinks(path string) string {
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	if parent := filepath.Dir(path); parent != path {
		return filepath.Join(resolveLinks(parent), filepath.Base(path))
	}
	return path
}

// mountPoints reads a table in the format of fstab(5).
func mountPoints(table string) (points []string) {
	for line := range strings.Lines(table) {
		if words := strings.Fields(line); len(words) > 2 && words[0][0] != '#' && filepath.IsAbs(words[1]) {
			points = append(points, filepath.Clean(strings.ReplaceAll(words[1], `\040`, " ")))
		}
	}
	return points
}

// readAsOwner calls read. If that is denied to root, as by an NFS server that maps root to nobody, it calls read again
// with the file rights of the folder's owner.
func readAsOwner[T any](folder string, read func() (T, error)) (T, error) {
	got, err := read()
	if !errors.Is(err, fs.ErrPermission) || os.Geteuid() != 0 {
		return got, err
	}
	var info unix.Stat_t
	for errors.Is(unix.Stat(folder, &info), fs.ErrPermission) && folder != "/" {
		folder = filepath.Dir(folder)
	}
	if info.Uid == 0 {
		return got, err
	}
	runtime.LockOSThread() // Those rights belong to a thread.
	defer runtime.UnlockOSThread()
	// The calls report no failure, after which read is denied again.
	_ = unix.Setfsuid(int(info.Uid))
	defer func() { _ = unix.Setfsuid(0) }()
	return read()
}
