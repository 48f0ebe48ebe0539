package setaside

import (
	"sync"
	"time"

	"valkey/internal/vfs"
	"valkey/server/setaside/core"
)

// Policy is the part of a server's configuration that a [Keeper] follows.
type Policy struct {
	// Dir and LogFolder are those of [Folder].
	Dir, LogFolder string
	// DataFile is the path of the RDB file.
	DataFile string
	// ItemsMax, BytesMax and KeptMax are those of [core.Room].
	ItemsMax, BytesMax, KeptMax int64
	// Past is for how long a replaced AOF stays.
	Past time.Duration
	// Insists forbids deleting a set-aside item for the sake of disk space.
	Insists bool
}

// Usage is what a [Keeper] has last seen on the disk.
type Usage struct {
	// Items is the result of [Folder.List].
	Items []Item
	// ReplacedBytes is the size of all replaced AOFs. RewrittenBytes leaves out those that a restore has replaced, and
	// what would only refill the disk's reserve for root.
	ReplacedBytes, RewrittenBytes int64
	// Cut is the end of the latest history that was lost for lack of room, or zero.
	Cut time.Time
}

// Keeper holds all that a server keeps beside its data within one budget: set-aside items, DiscardedFile and replaced
// AOFs. Any goroutine may use it, with or without the engine lock.
type Keeper struct {
	// serving and keeping are the disk for the server's own files, and for kept ones; see budget.go.
	serving, keeping vfs.Yielding
	disk             vfs.FS
	// yielded is told of each item that was deleted for the sake of disk space.
	yielded func(Item)

	// shrinking is held while files are joined or deleted for room. It guards the fields down to hasTrimmed.
	shrinking  sync.Mutex
	reserves   vfs.Reserves
	neighbours core.Neighbours
	// held is the size of the replaced AOFs after the last Trim.
	held       int64
	hasTrimmed bool

	mu struct {
		sync.Mutex
		policy Policy
		usage  Usage
	}
	// listing is held while the folder is read for mu.usage, so that an older list never overwrites a newer one.
	listing sync.Mutex
}

// NewKeeper returns a Keeper, which deletes nothing until it has a Policy: a check tool may run in a server's folder.
// yielded is called, on any goroutine, for each item that is deleted for the sake of disk space.
func NewKeeper(disk vfs.FS, yielded func(Item)) *Keeper {
	k := &Keeper{disk: disk, yielded: yielded, reserves: vfs.Reserves{}}
	k.keeping = vfs.Yielding{FS: disk, MakeRoom: func(folder string, bytes int64) bool {
		return k.makeRoom(folder, bytes, false)
	}}
	k.serving = vfs.Yielding{FS: disk, MakeRoom: func(folder string, bytes int64) bool {
		return k.makeRoom(folder, bytes, !k.Policy().Insists)
	}}
	return k
}

// SetPolicy replaces the policy.
func (k *Keeper) SetPolicy(p Policy) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.mu.policy = p
}

// Policy returns the policy.
func (k *Keeper) Policy() Policy {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.mu.policy
}

// Usage returns what List and Trim have last found, without any I/O.
func (k *Keeper) Usage() Usage {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.mu.usage
}

// Serving returns the file system for the files that the server needs in order to serve.
func (k *Keeper) Serving() vfs.FS { return &k.serving }

// Folder returns the folder through which items are added.
func (k *Keeper) Folder() Folder { return k.folderOn(&k.keeping) }

func (k *Keeper) folderOn(fsys vfs.FS) Folder {
	p := k.Policy()
	return Folder{FS: fsys, Dir: p.Dir, LogFolder: p.LogFolder}
}

// List is [Folder.List], and updates the Usage.
func (k *Keeper) List() ([]Item, error) {
	k.listing.Lock()
	defer k.listing.Unlock()
	items, err := k.Folder().List()
	k.mu.Lock()
	defer k.mu.Unlock()
	k.mu.usage.Items = items
	return items, err
}

// Room returns the usage and the limits that a new item meets.
func (k *Keeper) Room() core.Room {
	f := k.Folder()
	logs, _ := f.Replaced() // Logs that cannot be listed cannot give way either.
	return k.room(f.Dir, logs)
}

// room describes the disk that holds folder.
func (k *Keeper) room(folder string, logs []Item) core.Room {
	p := k.Policy()
	items, _ := k.List() // If the folder cannot be listed, adding an item will fail too, and report the error.
	r := core.Room{
		Items: int64(len(items)), ItemsMax: p.ItemsMax, Bytes: bytesOf(items), BytesMax: p.BytesMax,
		Discarded: bytesOf(k.Folder().listDiscarded()), KeptMax: p.KeptMax,
	}
	r.Free, r.Total, _ = vfs.Space(k.disk, folder) // Both are 0 if the file system does not tell.
	if vfs.SameDisk(k.disk, folder, p.LogFolder) {
		r.Free += bytesOf(logs)
	}
	return r
}

func bytesOf(items []Item) (n int64) {
	for _, it := range items {
		n += it.Bytes()
	}
	return n
}
