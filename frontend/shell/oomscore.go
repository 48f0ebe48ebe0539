package shell

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/rs/zerolog"

	"valkey/configs"
)

// OOMScore applies oom-score-adj, which sets how readily the kernel kills this process when memory runs out.
type OOMScore struct {
	// file is /proc/self/oom_score_adj, unless a test has set it.
	file string
	// base is the original score, which is restored when oom-score-adj is turned off.
	base int
	set  bool
}

// The least and the greatest score that the kernel takes.
const oomScoreMin, oomScoreMax = -1000, 1000

// Apply sets the configured score for a primary or a replica, or restores the original one. The error is worded for a
// client; the cause goes to the log.
func (o *OOMScore) Apply(log zerolog.Logger, c *configs.Config, replica bool) error {
	if !o.set && c.OomScoreAdj == configs.OomScoreNo {
		return nil
	}
	if err := o.apply(c, replica); err != nil {
		log.Warn().Err(err).Msg("Unable to set oom_score_adj")
		return errors.New("Failed to set current oom_score_adj. Check server logs.") //nolint:staticcheck // wire text
	}
	return nil
}

func (o *OOMScore) apply(c *configs.Config, replica bool) error {
	if o.file == "" {
		o.file = "/proc/self/oom_score_adj"
	}
	if !o.set {
		b, err := os.ReadFile(o.file)
		if err != nil {
			return err
		}
		if o.base, err = strconv.Atoi(strings.TrimSpace(string(b))); err != nil {
			return fmt.Errorf("%s: %w", o.file, err)
		}
	}
	score := o.base
	if o.set = c.OomScoreAdj != configs.OomScoreNo; o.set {
		score = int(c.OomScoreAdjValues[0])
		if replica {
			score = int(c.OomScoreAdjValues[1])
		}
		if c.OomScoreAdj == configs.OomScoreRelative {
			score += o.base
		}
	}
	score = min(max(score, oomScoreMin), oomScoreMax)
	return os.WriteFile(o.file, strconv.AppendInt(nil, int64(score), 10), 0)
}
