package main

import (
	"errors"

	"valkey/testenv/lab"
)

func diskOf(p *process) *lab.Disk { return lab.DiskAt(p.Dir) }

// formatDisk makes d a disk that can lose power, until the trial ends.
func (t *trial) formatDisk(d *lab.Disk) error {
	t.cleanups = append(t.cleanups, d.Unmount)
	return d.Format(diskBytes)
}

// limitDisk gives a machine's server room for exactly so many bytes, until the trial ends.
func (t *trial) limitDisk(m *machine, bytes int) error {
	t.cleanups = append(t.cleanups, m.disk.Unmount)
	return m.disk.FormatInMemory(int64(bytes))
}

// giveDisks puts each server's data on a disk of its own.
func giveDisks(t *trial) (err error) {
	for _, m := range t.machines {
		err = errors.Join(err, t.formatDisk(m.disk))
	}
	return err
}
