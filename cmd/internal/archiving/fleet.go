package archiving

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"valkey/archive/follow"
	"valkey/archive/object"
	"valkey/archive/place"
	"valkey/archive/replay"
	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/sentinels"
	"valkey/protocol/archival"
)

const sentinelPassword = "VALKEYCLI_SENTINEL_AUTH"

func (s *settings) group() (*sentinels.Group, error) {
	if s.sentinels == "" {
		return nil, errors.New("--sentinel is missing")
	}
	s.server.ReadEnvironment()
	s.server.ReadUser()
	return sentinels.New(s.sentinels, s.primaryName, os.Getenv(sentinelPassword), s.server)
}

func (s *settings) run(ctx context.Context, _ []string) (err error) {
	o := s.following
	if s.place == "" {
		return errors.New("--to is missing: name a folder, or s3://bucket/prefix")
	}
	if o.AllowsPlain && len(o.Recipients) > 0 {
		return errors.New("--recipient and --no-encryption exclude each other")
	}
	if s.shortens && !s.hasKeep {
		return errors.New("--shorten needs --keep")
	}
	if o.Group, err = s.group(); err != nil {
		return err
	}
	if o.Place, err = place.Open(s.place, s.bucket); err != nil {
		return err
	}
	out := zerolog.ConsoleWriter{Out: os.Stdout, NoColor: true, TimeFormat: time.DateTime}
	o.Log = zerolog.New(out).With().Timestamp().Logger()
	if doubt := place.Doubt(o.Place, s.place); doubt != "" {
		o.Log.Warn().Msg(doubt)
	}
	if o.Commands.Known, err = replay.KnownCommands(s.reader.Renames); err != nil {
		return err
	}
	if o.Commands.Kinds, err = replay.KnownKinds(); err != nil {
		return err
	}
	// A variable lets a deployment say the same to archivers of every release.
	if s.shortens || o.Shortening == follow.ShortensAlone && os.Getenv("VALKEY_ARCHIVE_SHORTEN") == "yes" {
		o.Shortening = follow.AlwaysShortens
	}
	return follow.Run(ctx, o)
}

// describeTarget tells a request which primaries are those of the group's fleet or cluster, and which are not.
func describeTarget(want *replay.Request, group *sentinels.Group) error {
	all, err := group.Watched()
	if err != nil {
		return err
	}
	own, err := follow.PrimariesAmong(all, group.Name())
	for _, p := range all {
		isOwn := func(name string) bool { return object.Label(name) == object.Label(p["name"]) }
		if !slices.ContainsFunc(own, isOwn) {
			want.Foreign = append(want.Foreign, p["name"])
		} else if p["archives"] != "" {
			want.Own = own
		}
	}
	return err
}

func (s *settings) forget(context.Context, []string) error {
	group, err := s.group()
	if err != nil {
		return err
	}
	names, err := follow.Primaries(group)
	for _, name := range names {
		err = errors.Join(err, forgetOn(group.For(name)))
	}
	return err
}

func forgetOn(fleet *sentinels.Group) error {
	primary, err := follow.Primary(fleet)
	if err != nil {
		return err
	}
	defer primary.Close()
	awaitAgreement(fleet, primary) // After a restart, the sentinels have yet to tell the primary.
	if err := primary.Refresh(); err != nil {
		return err
	}
	known := int64(len(primary.Info.Archives()))
	if known == 0 {
		fmt.Printf("%s knows of no archive.\n", fleet.Name())
		return nil
	}
	forgotten, err := primary.Do("REPLCONF", "ARCHIVES", "FORGET")
	if err != nil {
		return err
	}
	fmt.Printf("%s has forgotten %s, and keeps %d whose archiver runs.\n", fleet.Name(),
		report.Count(forgotten.Int, "archive"), known-forgotten.Int)
	if !awaitAgreement(fleet, primary) {
		fmt.Println("Warning: the sentinels have not recorded that yet. If the warning returns, run this again.")
	}
	return nil
}

// awaitAgreement waits until the primary knows every archive that the sentinels expect, and reports whether it does.
func awaitAgreement(fleet *sentinels.Group, primary *remote.Node) bool {
	// Outside strict mode the sentinels read INFO every ten seconds.
	const patience, step = 15 * time.Second, 100 * time.Millisecond
	for deadline := time.Now().Add(patience); time.Now().Before(deadline); time.Sleep(step) {
		all, err := fleet.Watched()
		i := slices.IndexFunc(all, func(p sentinels.Row) bool { return p["name"] == fleet.Name() })
		if err != nil || i < 0 || primary.Refresh() != nil {
			return false
		}
		isUnknown := func(place uint64) bool {
			isIt := func(a sentinels.Archive) bool { return a.Place == archival.Places{place}.String() }
			return !slices.ContainsFunc(primary.Info.Archives(), isIt)
		}
		if !slices.ContainsFunc(archival.ParsePlaces(all[i]["archives"]), isUnknown) {
			return true
		}
	}
	return false
}
