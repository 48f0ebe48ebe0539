package replication

import (
	"io/fs"
	"testing"
	"testing/synctest"

	"valkey/internal/vfs"
)

// heldDisk answers only once it is released.
type heldDisk struct {
	vfs.FS
	released chan struct{}
}

func (d heldDisk) Open(string) (vfs.File, error) {
	<-d.released
	return nil, fs.ErrPermission
}

func TestADiskHangsUntilItAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p fileProbe
		disk := heldDisk{released: make(chan struct{})}
		p.begin(disk, "valkey.conf", 1)
		p.begin(disk, "valkey.conf", hangsAfterMs)
		if p.hangs(hangsAfterMs) || !p.hangs(hangsAfterMs+1) {
			t.Error("the time does not count from the first probe")
		}
		close(disk.released)
		synctest.Wait()
		if p.hangs(2 * hangsAfterMs) {
			t.Error("a disk that answers with an error hangs")
		}
	})
}
