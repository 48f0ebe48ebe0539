package archiving

import (
	"context"
	"errors"
	"os"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"valkey/archive/follow"
	"valkey/archive/object"
	"valkey/archive/place"
	"valkey/archive/replay"
	"valkey/cli/sentinels"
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
