package archiving

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/rs/zerolog"

	"valkey/archive/follow"
	"valkey/archive/place"
	"valkey/cli/report"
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
	if o.Group, err = s.group(); err != nil {
		return err
	}
	if o.Place, err = place.Open(s.place, s.bucket); err != nil {
		return err
	}
	out := zerolog.ConsoleWriter{Out: os.Stdout, NoColor: true, TimeFormat: time.DateTime}
	o.Log = zerolog.New(out).With().Timestamp().Logger()
	return follow.Run(ctx, o)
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
	if err := primary.Refresh(); err != nil {
		return err
	}
	known := int64(len(primary.Info.Archives()))
	if known == 0 {
		fmt.Printf("%s knows of no archive.\n", fleet.Name())
		return nil
	}
	forgotten, err := primary.Do("REPLCONF", "ARCHIVES", "FORGET")
	if err == nil {
		fmt.Printf("%s has forgotten %s, and keeps %d whose archiver runs.\n", fleet.Name(),
			report.Count(forgotten.Int, "archive"), known-forgotten.Int)
	}
	return err
}
