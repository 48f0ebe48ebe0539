package vfs

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// TryWrite writes a byte to a nameless file in a folder of the real file system, which leaves nothing behind. Some file
// systems have no such files, so only an error like that of a full or read-only disk says anything about other writes.
func TryWrite(folder string) error {
	f, err := os.OpenFile(folder, os.O_WRONLY|unix.O_TMPFILE, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write([]byte{0})
	return errors.Join(err, f.Close())
}
