package cluster

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"valkey/configs"
	"valkey/frontend/shell"
	"valkey/internal/clock"
	"valkey/internal/vfs"
	"valkey/server/cluster/core"
	"valkey/server/cluster/nodesfile"
)

const (
	nodesFileMode = 0o644
	complaintMs   = 30_000 // minimum interval between warnings about the same problem
)

// nodesFile is nodes.conf on the disk.
type nodesFile struct {
	fs   vfs.FS
	name string
	// home holds only the directory that the server was started in, against which a relative name is resolved.
	home *configs.Config
	// lock is a separate lock file, because every save replaces the nodes file itself.
	lock vfs.File

	// next holds the latest save that has yet to be written.
	next chan core.Save
	// written holds the serial of the save on disk. It is also a mutex: only the goroutine that took the value may write.
	written chan uint64
}

// open locks the nodes file for this process and parses it. It returns nil if the file is missing or empty.
func (f *nodesFile) open(fsys vfs.FS, c *configs.Config) (stored *nodesfile.File, err error) {
	f.fs = fsys
	f.name = c.ClusterConfigFile
	f.home = new(configs.Config)
	f.home.Dir, f.home.InDir = c.Dir, c.InDir
	f.next, f.written = make(chan core.Save, 1), make(chan uint64, 1)
	f.written <- 0
	if f.lock, err = fsys.OpenAppend(f.path()+".lock", nodesFileMode); err != nil {
		return nil, fmt.Errorf("cannot lock the cluster config file: %w", err)
	}
	defer func() {
		if err != nil {
			f.close()
		}
	}()
	if err := vfs.Lock(f.lock); err != nil {
		return nil, fmt.Errorf("another process has locked the cluster config file; give each node its "+
			"own cluster-config-file: %w", err)
	}
	text, err := vfs.ReadFile(fsys, f.path(), nodesFileBytesMax)
	switch {
	case errors.Is(err, fs.ErrNotExist), err == nil && len(text) == 0:
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("cannot read the cluster config file: %w", err)
	}
	stored, err = nodesfile.Parse(text, c.TlsCluster)
	if err != nil {
		return nil, fmt.Errorf("corrupted cluster config file %s: %w", f.path(), err)
	}
	return stored, nil
}

func (f *nodesFile) path() string {
	if filepath.IsAbs(f.name) {
		return f.name
	}
	return shell.PathInDir(f.home, f.name)
}

func (f *nodesFile) close() { _ = f.lock.Close() } // Nothing was written to the lock file.

// schedule queues save for the goroutine that writes the file (keepFile), replacing any save that is still queued. The
// caller must hold the engine lock.
func (f *nodesFile) schedule(save core.Save) {
	select {
	case <-f.next:
	default:
	}
	f.next <- save
}

// write makes save durable, unless a later save already is.
func (f *nodesFile) write(save core.Save) (err error) {
	serial := <-f.written
	if save.Serial > serial {
		if err = vfs.Replace(f.fs, f.path(), save.Text, nodesFileMode, false); err == nil {
			serial = save.Serial
		}
	}
	f.written <- serial
	return err
}

// keepFile writes saves outside the engine lock, so that no client waits for the disk.
func (n *Node) keepFile() {
	var complainedMs clock.Instant
	for {
		select {
		case <-n.Context.Done():
			return
		case save := <-n.file.next:
			err := n.file.write(save)
			if rename := new(os.LinkError); errors.As(err, &rename) {
				// Matched by Valkey's test suite: "Could not rename tmp cluster config file".
				n.Log.Warn().Err(rename.Err).Msg("Could not rename tmp cluster config file")
			}
			n.locked(func() {
				if err != nil && n.Config.ClusterConfigSaveBehavior == configs.ClusterSaveSync {
					// Matched by Valkey's test suite: "Fatal: can't update cluster config file".
					n.Log.Warn().Err(err).Msg("Fatal: can't update cluster config file")
					n.Server.Fail(fmt.Errorf("cannot write the cluster config file: %w", err))
					return
				}
				if now := n.Engine.Now(); err != nil && now-complainedMs > complaintMs {
					complainedMs = now
					// Matched by Valkey's test suite: "Cluster config updated even though writing the cluster config file to disk
					// failed".
					n.Log.Warn().Err(err).Msg("Cluster config updated even though writing the cluster config file to disk failed")
				}
				n.step(core.Saved{Serial: save.Serial})
				n.stirred = n.stirred || n.awaitedSave != 0
			})
		}
	}
}
