package streams

import (
	"valkey/frontend/resp"
	"valkey/server/engine"
)

// Wire errors of streams.
const (
	errID         = resp.Error("ERR Invalid stream ID specified as stream command argument")
	errStart      = resp.Error("ERR invalid start ID for the interval")
	errEnd        = resp.Error("ERR invalid end ID for the interval")
	errZeroID     = resp.Error("ERR The ID specified in XADD must be greater than 0-0")
	errExhausted  = resp.Error("ERR The stream has exhausted the last possible ID, unable to add more items")
	errNotAbove   = resp.Error("ERR The ID specified in XADD is equal or smaller than the target stream top item")
	errTooLarge   = resp.Error("ERR Elements are too large to be stored")
	errTwoTrims   = resp.Error("ERR syntax error, MAXLEN and MINID options at the same time are not compatible")
	errMaxLen     = resp.Error("ERR The MAXLEN argument must be >= 0.")
	errLimit      = resp.Error("ERR The LIMIT argument must be >= 0.")
	errLimitAlone = resp.Error("ERR syntax error, LIMIT cannot be used without specifying a trimming strategy")
	errNoTrim     = resp.Error("ERR syntax error, XTRIM must be called with a trimming strategy")
	errLimitExact = resp.Error("ERR syntax error, LIMIT cannot be used without the special ~ option")

	errAddedSign    = resp.Error("ERR entries_added must be positive")
	errBelowDeleted = resp.Error("ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id")
	errBelowCurrent = resp.Error("ERR The ID specified in XSETID is smaller than current max_deleted_entry_id")
	errBelowTop     = resp.Error("ERR The ID specified in XSETID is smaller than the target stream top item")
	errBelowLength  = resp.Error("ERR The entries_added specified in XSETID is smaller than the target stream length")

	errNoGroupOption = resp.Error("ERR Missing GROUP option for XREADGROUP")
	errGroupOption   = resp.Error("ERR The GROUP option is only supported by XREADGROUP. You called XREAD instead.")
	errNoAckOption   = resp.Error("ERR The NOACK option is only supported by XREADGROUP. You called XREAD instead.")
	errNewID         = resp.Error("ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> " +
		"<consumer> option.")

	errBusyGroup   = resp.Error("BUSYGROUP Consumer Group name already exists")
	errEntriesRead = resp.Error("ERR value for ENTRIESREAD must be positive or -1")
	errGroupNoKey  = resp.Error("ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want " +
		"to use the MKSTREAM option to create an empty stream automatically.")

	errClaimIdle     = resp.Error("ERR Invalid min-idle-time argument for XCLAIM")
	errAutoClaimIdle = resp.Error("ERR Invalid min-idle-time argument for XAUTOCLAIM")
	errIdleOption    = resp.Error("ERR Invalid IDLE option argument for XCLAIM")
	errTimeOption    = resp.Error("ERR Invalid TIME option argument for XCLAIM")
	errRetryOption   = resp.Error("ERR Invalid RETRYCOUNT option argument for XCLAIM")
	errClaimCount    = resp.Error("ERR COUNT must be > 0")
)

// Wire errors of the commands and options of Redis 8.
const (
	errIDCount      = resp.Error("ERR Number of IDs must be a positive integer")
	errIDsMissing   = resp.Error("ERR The `numids` parameter must match the number of arguments")
	errReleaseMode  = resp.Error("ERR mode must be SILENT, FAIL, or FATAL")
	errReleaseCount = resp.Error("ERR Invalid RETRYCOUNT value, must be >= 0")
	errNoIDs        = resp.Error("ERR IDS option is required")

	errReadClaim     = resp.Error("ERR The CLAIM option is only supported by XREADGROUP. You called XREAD instead.")
	errReadClaimIdle = resp.Error("ERR min-idle-time is not an integer or out of range")
	errReadClaimSign = resp.Error("ERR min-idle-time must be a positive integer")

	errProducerTwice     = resp.Error("ERR syntax error, IDMP/IDMPAUTO specified multiple times")
	errProducerWithID    = resp.Error("ERR syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs")
	errAutoProducerEmpty = resp.Error("ERR syntax error, IDMPAUTO requires a non-empty producer ID")
	errProducerEmpty     = resp.Error("ERR syntax error, IDMP requires a non-empty producer ID")
	errMessageEmpty      = resp.Error("ERR syntax error, IDMP requires a non-empty idempotent ID")
	errNoSetting         = resp.Error("ERR At least one parameter must be specified")
	errRecordProducer    = resp.Error("ERR producer ID must be non-empty")
	errRecordMessage     = resp.Error("ERR idempotent ID must be non-empty")
	errRecordEntry       = resp.Error("ERR No such message in stream")
	errRecordDiffers     = resp.Error("ERR IID already exists for this producer with a different stream ID")
)

func errOptionTwice(name string) resp.Error {
	return engine.Errorf("%s specified multiple times", name)
}

func errOptionRange(name string, most int64, unit string) resp.Error {
	return engine.Errorf("%s must be between 1 and %d %s", name, most, unit)
}

// errMeaningless refuses the IDs $ and + in XREADGROUP, where they make no sense.
func errMeaningless(id byte) resp.Error {
	return engine.Errorf("The %c ID is meaningless in the context of XREADGROUP: you want to read the history of this "+
		"consumer by specifying a proper ID, or use the > ID to get new messages. The %c ID would just return an empty "+
		"result set.", id, id)
}

func errUnbalanced(c *engine.Call, id byte) resp.Error {
	return engine.Errorf("Unbalanced '%s' list of streams: for each stream key an ID or '%c' must be specified.",
		c.Cmd.FullName, id)
}

func errClaimOption(word []byte) resp.Error {
	return engine.Errorf("Unrecognized XCLAIM option '%s'", word)
}

// noGroup is an error with the code NOGROUP.
func noGroup(format string, args ...any) resp.Error {
	return "NOGROUP" + engine.Errorf(format, args...)[len("ERR"):]
}

func errNoGroup(key, group []byte) resp.Error {
	return noGroup("No such key '%s' or consumer group '%s'", key, group)
}

func errNoGroupAt(key, group []byte) resp.Error {
	return noGroup("No such consumer group '%s' for key name '%s'", group, key)
}

func errNoGroupToRead(key, group []byte) resp.Error {
	return noGroup("No such key '%s' or consumer group '%s' in XREADGROUP with GROUP option", key, group)
}
