package engine

import (
	"strings"

	"valkey/frontend/acl"
	"valkey/frontend/resp"
	"valkey/frontend/session"
)

// Error replies about data. The errors of frontend/session that many handlers return have aliases here.
const (
	ErrWrongType  = resp.Error("WRONGTYPE Operation against a key holding the wrong kind of value")
	ErrSyntax     = session.ErrSyntax
	ErrNoKey      = resp.Error("ERR no such key")
	ErrPayload    = resp.Error("ERR DUMP payload version or checksum are wrong")
	ErrSameObject = resp.Error("ERR source and destination objects are the same")
	ErrRange      = resp.Error("ERR value is out of range")
	ErrOutOfRange = resp.Error("ERR index out of range")
	ErrNotInteger = session.ErrNotInteger
	ErrInt64      = resp.Error("ERR value is out of range, " +
		"value must between -9223372036854775807 and 9223372036854775807")
	ErrInt32        = resp.Error("ERR value is out of range, value must between -2147483648 and 2147483647")
	ErrNotPositive  = resp.Error("ERR value is out of range, must be positive")
	ErrNotFloat     = resp.Error("ERR value is not a valid float")
	ErrOOM          = resp.Error("OOM command not allowed when used memory > 'maxmemory'.")
	ErrNoMemory     = resp.Error("OOM command not allowed when the system refuses more memory.")
	errLoading      = resp.Error("LOADING Valkey is loading the dataset in memory")
	errLoadingRedis = resp.Error("LOADING Redis is loading the dataset in memory")
	ErrReadOnly     = resp.Error("READONLY You can't write against a read only replica.")
	ErrPrimaryDown  = resp.Error("MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.")
	ErrReplicaKeys  = resp.Error("ERR Replica can't interact with the keyspace")
	ErrNoReplicas   = resp.Error("NOREPLICAS Not enough good replicas to write.")
	ErrExecAbort    = resp.Error("EXECABORT Transaction discarded because of previous errors.")
	ErrNestedMulti  = resp.Error("ERR MULTI calls can not be nested")
	ErrDiscardAlone = resp.Error("ERR DISCARD without MULTI")
	ErrExecAlone    = resp.Error("ERR EXEC without MULTI")
	ErrWatchInMulti = resp.Error("ERR WATCH inside MULTI is not allowed")
	ErrDBIndex      = resp.Error("ERR DB index is out of range")
	ErrNegativeDB   = resp.Error("ERR value is out of range, value must between 0 and 2147483647")
	ErrInvalidDB    = resp.Error("ERR invalid DB index")
	ErrTimeoutInt   = session.ErrTimeoutInt
	ErrTimeoutNeg   = session.ErrTimeoutNeg
	ErrTimeoutRange = session.ErrTimeoutRange
	ErrRoleChanged  = resp.Error("UNBLOCKED force unblock from blocking operation, " +
		"instance state changed (master -> replica?)")
	ErrStaleEpoch    = resp.Error("STALEEPOCH A later epoch has given this server its role") // Valkey has no such error.
	ErrTooBigString  = resp.Error("ERR string exceeds maximum allowed size (proto-max-bulk-len)")
	ErrIntOverflow   = resp.Error("ERR increment or decrement would overflow")
	ErrSaveRunning   = resp.Error("ERR Background save already in progress")
	ErrNoSaveRunning = resp.Error("ERR Background saving is currently not in progress or scheduled")
	ErrOtherChild    = resp.Error("ERR Another child process is active (AOF?): can't BGSAVE right now. " +
		"Use BGSAVE SCHEDULE in order to schedule a BGSAVE whenever possible.")
	ErrSaveFailed    = resp.Error("ERR")
	ErrReloadFailed  = resp.Error("ERR Error trying to load the RDB dump, check server logs.")
	ErrLoadLog       = resp.Error("ERR Error trying to load the AOF files, check server logs.")
	ErrRewriteRuns   = resp.Error("ERR Background append only file rewriting already in progress")
	ErrReloadOption  = resp.Error("ERR DEBUG RELOAD only supports the MERGE, NOFLUSH and NOSAVE options.")
	ErrShutdown      = resp.Error("ERR Errors trying to SHUTDOWN. Check logs.")
	errControl       = resp.Error("ERR A primary's stream cannot control its replica") // Valkey has no such error.
	ErrNaNOrInfinity = resp.Error("ERR increment would produce NaN or Infinity")
)

// Wire errors of commands that scripts call.
const (
	// ErrScriptMemory refuses a command or a reply that is larger than all the memory of scripts.
	ErrScriptMemory = resp.Error("ERR not enough memory")

	errScriptUnknown = resp.Error("ERR Unknown command called from script")
	errScriptArity   = resp.Error("ERR Wrong number of args calling command from script")
	errNotInScript   = resp.Error("ERR This Valkey command is not allowed from script")
	errScriptWrites  = resp.Error("ERR Write commands are not allowed from read-only scripts.")
	errScriptStale   = resp.Error("ERR Can not execute the command on a stale replica")
)

// ErrDiskLog returns the error that refuses writes while the append-only file cannot be written.
func ErrDiskLog(reason string) resp.Error {
	return resp.Error("MISCONF Errors writing to the AOF file: " + reason)
}

// ErrNoBase refuses writes while the append-only file has no base file, because writing the first one has failed.
const ErrNoBase = resp.Error("MISCONF Errors writing to the AOF file: its first base could not be written; see the log")

// ErrDiskSave refuses writes while snapshots fail.
func ErrDiskSave(product string) resp.Error {
	return resp.Error("MISCONF " + product + " is configured to save RDB snapshots, but it's currently unable to persist" +
		" to disk. Commands that may modify the data set are disabled, because this instance is configured to report" +
		" errors during writes if RDB snapshotting fails (stop-writes-on-bgsave-error option). Please check the " +
		product + " logs for details about the RDB error.")
}

// Wire errors of WAIT and WAITAOF.
const (
	ErrWaitOnReplica = resp.Error("ERR WAIT cannot be used with replica instances. Please also note that if a " +
		"replica is configured to be writable (which is not the default) writes to replicas are just local and are " +
		"not propagated.")
	ErrWaitAOFOnReplica = resp.Error("ERR WAITAOF cannot be used with replica instances. Please also note that " +
		"writes to replicas are just local and are not propagated.")
	ErrWaitAOFWithoutFile = resp.Error("ERR WAITAOF cannot be used when numlocal is set but appendonly is " +
		"disabled.")
)

// Errorf formats an error reply with the code ERR. It is the same as session.Errorf.
func Errorf(format string, args ...any) resp.Error { return session.Errorf(format, args...) }

// errRedirect sends a client to the primary.
func errRedirect(primary string) resp.Error { return resp.Error("REDIRECT " + primary) }

// errNoMulti refuses a command that is not allowed inside MULTI.
func errNoMulti(name string) resp.Error {
	return Errorf("Command '%s' not allowed inside a transaction", name)
}

// errProtected refuses a command that directive has disabled, or has limited to local connections.
func errProtected(command, directive string) resp.Error {
	return Errorf("%s command not allowed. If the %s option is set to \"local\", you can run it from a local "+
		"connection, otherwise you need to set this option in the configuration file, and then restart the server.",
		command, directive)
}

// errExecRefused answers an EXEC that was itself refused.
func errExecRefused(why error) resp.Error {
	return resp.Error("EXECABORT Transaction discarded because of: " + strings.TrimPrefix(why.Error(), "ERR "))
}

// errLostPermission is the reply, within EXEC, of a queued command that the user's ACL rules have since come to forbid.
func errLostPermission(reason acl.Reason) resp.Error {
	why := "no permission"
	switch reason {
	case acl.DeniedCommand:
		why = "no permission to execute the command or subcommand"
	case acl.DeniedKey:
		why = "no permission to touch the specified keys"
	case acl.DeniedChannel:
		why = "no permission to access one of the channels used as arguments"
	default:
	}
	return resp.Error("NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. " +
		"This command is no longer allowed for the following reason: " + why)
}

// errScriptDenied rewords denied, the NOPERM error that a client would get, for a command that a script has called.
func errScriptDenied(denied error) resp.Error {
	return resp.Error("ERR ACL failure in script: " + strings.TrimPrefix(denied.Error(), "NOPERM "))
}

// Errors for a write that is refused because the data may not change now.
const (
	ErrNoSet        = resp.Error("NOSYNCREPLICAS The sentinels have given this server no set to lead")
	ErrRestoring    = resp.Error("LOADING the data is being replaced by a backup")
	errWritesPaused = resp.Error("ERR a module has tried to write while writes are paused")
)

// Errors for a command that a module has called.
const (
	errCallDepth  = resp.Error("ERR calls of modules are nested too deeply")
	errCallScript = resp.Error("ERR a module cannot run a script from inside another script")
)

func errCallNotInScript(name string) resp.Error {
	return resp.Error("ERR command '" + name + "' is not allowed on script mode")
}

func errCallStreams(name string) resp.Error {
	return resp.Error("ERR " + strings.ToUpper(name) + " isn't allowed for a DENY BLOCKING client")
}

func errCallWrites(name string) resp.Error {
	return resp.Error("ERR Write command '" + name + "' was called while write is not allowed.")
}
