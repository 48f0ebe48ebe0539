package tasks

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"valkey/cli/remote"
)

// pickShards adds an entry to b.picks for each shard that has slots, so that the shard is backed up. It fails unless
// the shards that answer own all slots between them.
func (b *backup) pickShards() error {
	if err := b.scope.cluster.checkOwners(); err != nil {
		return err
	}
	for _, s := range b.scope.cluster.shards {
		if s.speaker.Info.Int("shard_superseded_slots") > 0 {
			b.ui.Caveat("%s hides superseded keys, which the backup leaves out: status says how to save them", s.name)
		}
		if !s.owned().Empty() {
			b.picks = append(b.picks, &pick{backup: b, name: s.name})
		}
	}
	return nil
}

// fetchShards writes one dump with the keys of all shards. It retries if a slot move completed between two shards'
// snapshots. The snapshots begin within moments of each other, so the next try may well fall between two moves.
func (b *backup) fetchShards(ctx context.Context, to io.Writer) error {
	const triesMax = 3
	for try := 1; ; try++ {
		err := b.tryShards(ctx, to)
		if !errors.Is(err, errMoved) || try == triesMax {
			return err
		}
		b.ui.Say("      slots have moved, so the shards are copied again")
	}
}

func (b *backup) tryShards(ctx context.Context, to io.Writer) error {
	scratch := os.TempDir()
	if b.draft != nil {
		scratch = filepath.Dir(b.draft.Name())
	}
	servers := make([]*remote.Node, len(b.picks))
	for i, p := range b.picks {
		servers[i] = p.source.Node
	}
	parts, err := b.files.fetchAll(ctx, servers, scratch)
	if err != nil {
		return err
	}
	defer func() {
		for _, part := range parts {
			_ = part.file.Close() // Closing frees the unlinked file's disk space.
		}
	}()
	for i, p := range b.picks {
		if err := p.complete(ctx, &parts[i]); err != nil {
			return fmt.Errorf("%s: %w", p.name, err)
		}
	}
	return b.files.merge(ctx, parts, to)
}

// complete checks the dump that was fetched for a shard. If the server sent nothing at all, it first retries with
// fetchFromAny.
func (p *pick) complete(ctx context.Context, part *fetched) error {
	if info, err := part.file.Stat(); part.err != nil && err == nil && info.Size() == 0 {
		if part.err = p.fetchFromAny(ctx, part.file); part.err == nil {
			part.err = p.files.checkInput(ctx, part.input)
		}
	}
	if part.err != nil {
		return part.err
	}
	return p.source.vouchesFor(part.dump)
}
