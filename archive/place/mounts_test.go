package place

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
)

func TestMissingMount(t *testing.T) {
	const wanted = "# nas:/old /srv nfs\nUUID=1 / ext4\nnas:/a /mnt/my\\040nas/ nfs nofail\nnas:/b /mnt/b nfs\n"
	for root, want := range map[string]string{
		"/mnt/my nas": "/mnt/my nas", "/mnt/my nas/a": "/mnt/my nas", "/mnt/my nasty": "", "/mnt/b/a": "", "/srv/a": "",
	} {
		if got := missingMount(root, wanted, "nas:/b /mnt/b nfs rw 0 0\n"); got != want {
			t.Errorf("%s lacks %q, not %q", root, got, want)
		}
	}
}

func TestMissingMountBehindALink(t *testing.T) {
	point, link := t.TempDir(), filepath.Join(t.TempDir(), "link")
	if err := os.Symlink(point, link); err != nil {
		t.Fatal(err)
	}
	if got := missingMount(link+"/new/archive", "nas:/a "+point+" nfs\n", ""); got != point {
		t.Errorf("it lacks %q", got)
	}
}

func TestRootReadsWhatOnlyTheOwnerMay(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("!!! SKIPPED: this needs root")
	}
	const owner, nobody = 4242, 65534
	root := t.TempDir()
	for _, err := range []error{
		os.Chmod(filepath.Dir(root), 0o711), os.Chmod(root, 0o700), os.WriteFile(root+"/a", nil, 0o600),
		os.Chown(root+"/a", owner, owner), os.Chown(root, owner, owner),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	f := &folder{root: root}
	_ = unix.Setfsuid(nobody) // as an NFS server sees root
	entries, listing := f.List(t.Context(), "")
	_ = unix.Setfsuid(nobody)
	file, getting := f.Get(t.Context(), "a")
	_ = unix.Setfsuid(0)
	if len(entries) != 1 || listing != nil || getting != nil {
		t.Fatalf("the folder has %v: %v, %v", entries, listing, getting)
	}
	file.Close()
}
