package sessions

import "errors"

var errNoRoom = errors.New("there is no memory for the primary's receipts")
