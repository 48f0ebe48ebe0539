package slotmove

import "valkey/frontend/resp"

const errNotImported = resp.Error("ERR The command does not work on the slots that are being imported")
