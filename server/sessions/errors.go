package sessions

import (
	"errors"

	"valkey/frontend/resp"
)

var errNoRoom = errors.New("there is no memory for the primary's receipts")

// errTooSlow has a code of its own, since libraries repeat a command after known ones such as BUSY and TRYAGAIN.
const errTooSlow = resp.Error("TOOSLOW This command or its pipeline kept the primary busy until it was replaced. " +
	"The command has changed no data. Do not repeat it: split the work, or raise down-after-milliseconds")
