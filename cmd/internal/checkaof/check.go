package checkaof

import (
	"errors"
	"strconv"

	"github.com/urfave/cli/v2"

	"valkey/cmd/internal/commandline"
)

var (
	errCheckUsage = errors.New("the arguments fit no form of the check")
	errTimestamp  = errors.New("the timestamp is no number")
)

// check is a parsed command line that checks an AOF, and may repair or truncate it.
type check struct {
	fix, truncate bool
	// until is the argument of --truncate-to-timestamp, in Unix seconds.
	until int64
	log   string
}

func (c *check) flags() []cli.Flag {
	return []cli.Flag{
		&cli.BoolFlag{Name: "fix", Destination: &c.fix},
		// An Int64Flag would read a leading zero as octal.
		&cli.StringFlag{Name: "truncate-to-timestamp", Action: func(_ *cli.Context, seconds string) (err error) {
			c.truncate = true
			if c.until, err = strconv.ParseInt(seconds, 10, 64); err != nil {
				return errTimestamp
			}
			return nil
		}},
	}
}

// parse reads the command line. Like Valkey's tool, it takes the last word as the AOF's name even if it begins with a
// dash.
func (c *check) parse(words []string) error {
	if len(words) == 0 {
		return errCheckUsage
	}
	last := len(words) - 1
	c.log = words[last]
	rest, err := commandline.Parse(c.flags(), words[:last])
	if err == nil && (len(rest) > 0 || c.fix && c.truncate) {
		return errCheckUsage
	}
	return err
}
