package follow

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"valkey/archive/catalog"
	"valkey/archive/object"
	"valkey/cli/client"
	"valkey/cli/dumps"
	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/sentinels"
	"valkey/server/repl"
	"valkey/server/snapshot"
)

// snapshotWaitMax is how long a server may take to begin its snapshot, as behind a rewrite.
const snapshotWaitMax = 10 * time.Minute

// takeBase stores a snapshot. It goes to the spool first, so that no server waits for the place.
func (k *baser) takeBase(ctx context.Context) error {
	began := time.Now()
	file, err := k.spool.create()
	if err != nil {
		return err
	}
	defer file.release()
	select {
	case k.baseTurn <- struct{}{}:
		defer func() { <-k.baseTurn }()
	case <-ctx.Done():
		return ctx.Err()
	}
	k.progress.awaitsBase.Store(true)
	defer k.progress.awaitsBase.Store(false)
	b, err := k.fetch(ctx, file)
	if err == nil {
		k.progress.wantsUsers.Store(true) // A lifecycle rule may remove all that is older than the bases.
		err = k.awaitCommit(ctx, b)
	}
	if err == nil {
		err = k.upload(ctx, b, file.from(0), began)
	}
	if err != nil {
		return cmp.Or(ctx.Err(), err)
	}
	k.progress.addBase(b)
	k.log.Info().Int64("keys", b.Keys).Int64("bytes", file.size).Int64("offset", b.Offset).Msg("A base is stored")
	return nil
}

// source returns a member of the in-sync set: another one after each failure, and the primary last.
func (k *baser) source() (*remote.Node, error) {
	primary, err := Primary(k.group)
	if err != nil {
		return nil, err
	}
	defer primary.Close()
	if err := refresh(primary); err != nil {
		return nil, err
	}
	members := strings.Split(primary.Info["sync_members"], ",")
	host, port := client.SplitAddress(members[(1+k.failures)%len(members)])
	return server(k.group, host, port), nil
}

// fetch packs a snapshot into file, and checks it on the way. The result has no Second yet.
func (k *baser) fetch(ctx context.Context, file io.Writer) (*catalog.Base, error) {
	cluster := *k.progress.cluster.Load()
	source, err := k.source()
	if err != nil {
		return nil, err
	}
	k.log.Info().Str("server", source.Target.Address()).Msg("Taking a base")
	sum := object.NewChecksum()
	packer, err := object.NewPacker(io.MultiWriter(file, sum), k.Recipients)
	if err != nil {
		return nil, err
	}
	var dump *dumps.Dump
	files := dumps.NewWorkspace(report.NewConsole(io.Discard), snapshotWaitMax)
	files.HasRecentServers = true
	download := func(to io.Writer) error { return files.Fetch(ctx, source, to) }
	err = dumps.Stream(packer, download, func(d *dumps.Dump) error {
		dump = d
		return nil
	})
	if err := cmp.Or(err, packer.Close()); err != nil {
		return nil, err
	}
	head := sentinels.Row(dump.Head)
	return &catalog.Base{
		Base: object.Base{Offset: head.Int("repl-offset"), Writer: k.id},
		Description: &object.Description{
			Format: object.Format, Primary: k.group.Name(), Cluster: cluster,
			History: head["repl-id"], DB: int(head.Int("repl-stream-db")), Includes: includes(head),
			Keys: int64(dump.Keys()), Bytes: dump.Bytes, Checksum: sum.Sum32(), Recipients: k.Recipients.Fingerprint(),
			KeepSeconds: k.keepSeconds, EverySeconds: seconds(k.BaseEvery), Unloadable: !dump.Loads() || dump.NeedsLibrary,
		},
	}, nil
}

// includes returns the histories that a snapshot with the given head descends from.
func includes(head sentinels.Row) map[string]int64 {
	all := map[string]int64{}
	for _, span := range repl.ParseSpans(head[snapshot.Earlier]) {
		all[span.ID] = span.End
	}
	if id := head[snapshot.SecondID]; id != "" {
		all[id] = head.Int(snapshot.SecondOffset) - 1
	}
	all[head["repl-id"]] = head.Int("repl-offset")
	return all
}

var errAstray = errors.New("the snapshot is not of the archived stream, as after a failover")

// awaitCommit waits until a stored segment has the base's offset. If their histories are equal, the base has only
// committed writes.
func (k *baser) awaitCommit(ctx context.Context, b *catalog.Base) error {
	for ; ctx.Err() == nil; pause(ctx, keeperTick) {
		if s, ok := k.progress.reaching(b.Offset); ok {
			if s.History != b.History || s.Start > b.Offset {
				return errAstray
			}
			b.Second = s.Second
			return nil
		}
	}
	return ctx.Err()
}

func (k *baser) upload(ctx context.Context, b *catalog.Base, dump *io.SectionReader, began time.Time) error {
	uploading := uploader{to: k.Place, trouble: trouble{log: k.log, what: "The upload of a base"}}
	if err := uploading.put(ctx, b.DumpName(k.chain), dump); err != nil {
		return err
	}
	b.TookSeconds = seconds(time.Since(began))
	text, err := json.Marshal(b.Description)
	if err != nil {
		return fmt.Errorf("describing a base: %w", err)
	}
	description, err := object.Pack(text, nil)
	if err != nil {
		return err
	}
	return uploading.put(ctx, b.DescriptionName(k.chain), description)
}
