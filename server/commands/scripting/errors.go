package scripting

import (
	"strings"

	"valkey/frontend/resp"
	"valkey/server/engine"
)

// Wire errors about scripts.
const (
	errNoScript       = resp.Error("NOSCRIPT No matching script.")
	errManyKeys       = resp.Error("ERR Number of keys can't be greater than number of args")
	errNegativeKeys   = resp.Error("ERR Number of keys can't be negative")
	errFunctionKeys   = resp.Error("ERR Bad number of keys provided")
	errNoFunction     = resp.Error("ERR Function not found")
	errNoCluster      = resp.Error("ERR Can not run script on cluster, 'no-cluster' flag is set.")
	errNoLibrary      = resp.Error("ERR Library not found")
	errFunctionName   = resp.Error("ERR Function names " + nameRule)
	errLibraryName    = resp.Error("ERR Library names " + nameRule)
	errFlushScripts   = resp.Error("ERR SCRIPT FLUSH only support SYNC|ASYNC option")
	errFlushFunctions = resp.Error("ERR FUNCTION FLUSH only supports SYNC|ASYNC option")
	errPolicy         = resp.Error("ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.")
	errWrites         = resp.Error("ERR Can not execute a script with write flag using *_ro command.")
	errStale          = resp.Error("MASTERDOWN Link with MASTER is down, replica-serve-stale-data is set to 'no' and " +
		"'allow-stale' flag is not set on the script.")
	errReadOnly = resp.Error("READONLY Can not run script with write flag on readonly replica")
	errOOM      = resp.Error("OOM allow-oom flag is not set on the script, can not run it when used " +
		"memory > 'maxmemory'")
	errOldFormat      = resp.Error("ERR Pre-GA function format not supported")
	errNotFunction    = resp.Error("ERR given type is not a function")
	errLoadLibrary    = resp.Error("ERR Failed loading library")
	errNoPattern      = resp.Error("ERR library name argument was not given")
	errNoneRegistered = resp.Error("ERR No functions registered")
	errFunctionTwice  = resp.Error("ERR Function already exists in the library")
	errNoMetadata     = resp.Error("ERR Missing library metadata")
	errMetadata       = resp.Error("ERR Invalid library metadata")
	errNameTwice      = resp.Error("ERR Invalid metadata value, name argument was given multiple times")
	errNoName         = resp.Error("ERR Library name was not given")
	errShebang        = resp.Error("ERR Invalid script shebang")
	errShebangEngine  = resp.Error("ERR Invalid engine in script shebang")
)

const nameRule = "can only contain letters, numbers, or underscores(_) and must be at least one character long"

// Wire errors about debugging.
const (
	errDebugSHA      = resp.Error("ERR Please use EVAL instead of EVALSHA for debugging")
	errDebugPipeline = resp.Error("ERR SCRIPT DEBUG must be called outside a pipeline")
	errDebugMode     = resp.Error("ERR Use SCRIPT DEBUG YES/SYNC/NO")
	errFork          = resp.Error("ERR Fork() failed: can't run EVAL in debugging mode: Function not implemented")
)

// Wire errors about scripts that take long.
const (
	errNotBusy  = resp.Error("NOTBUSY No scripts in execution right now.")
	errReplayed = resp.Error("UNKILLABLE The busy script was sent by a master instance in the context of replication " +
		"and cannot be killed.")
	errWrote = resp.Error("UNKILLABLE Sorry the script already executed write commands against the dataset. You can " +
		"either wait the script termination or kill the server in a hard way using the SHUTDOWN NOSAVE command.")
	errKilledScript   = resp.Error("ERR Script killed by user with SCRIPT KILL.")
	errKilledFunction = resp.Error("ERR Script killed by user with FUNCTION KILL.")
	errLoadTime       = resp.Error("ERR FUNCTION LOAD timeout")
)

// Errors that are raised as Lua values. They reach the client only if the script does not catch them.
const (
	errNotRunning       = "ERR server commands can only be called from a script that runs"
	errAborted          = "ERR script aborted for user request"
	errUnknown          = "ERR unknown error"
	errSetRespArguments = "ERR server.setresp() requires one argument."
	errRespVersion      = "ERR RESP version must be 2 or 3."
	errArgumentCount    = "ERR wrong number of arguments"
	errArguments        = "ERR wrong number or type of arguments"
	errSetReplArguments = "ERR server.set_repl() requires one argument."
	errReplFlags        = "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE."
	errCheckedCommand   = "ERR Invalid command passed to server.acl_check_cmd()"
	errLogArguments     = "ERR server.log() requires two arguments or more."
	errLogLevelType     = "ERR First argument must be a number (log level)."
	errLogLevel         = "ERR Invalid log level."
	errStackLimit       = "ERR reached lua stack limit"
)

// Reasons for refusing the arguments of server.call or server.register_function. The caller adds the "ERR " prefix.
const (
	whyNoCommand       = "Please specify at least one argument for this call"
	whyNoMemory        = "not enough memory"
	whyArgumentType    = "Command arguments must be strings or integers"
	whyNotLoading      = "server.register_function can only be called on FUNCTION LOAD command"
	whyRegisterCount   = "wrong number of arguments to server.register_function"
	whyFirstArgument   = "first argument to server.register_function must be a string"
	whySecondArgument  = "second argument to server.register_function must be a function"
	whyKeyType         = "named argument key given to server.register_function is not a string"
	whyNameType        = "function_name argument given to server.register_function must be a string"
	whyDescriptionType = "description argument given to server.register_function must be a string"
	whyCallbackType    = "callback argument given to server.register_function must be a function"
	whyFlagsType       = "flags argument to server.register_function must be a table representing function flags"
	whyUnknownFlag     = "unknown flag given"
	whyUnknownKey      = "unknown argument given to server.register_function"
	whyNoName          = "server.register_function must get a function name argument"
	whyNoCallback      = "server.register_function must get a callback argument"
	whyNoTable         = "calling server.register_function with a single argument is only applicable to Lua " +
		"table (representing named arguments)."
)

// errBusy returns the error that other clients get while a slow script or function runs. container is SCRIPT or
// FUNCTION.
func errBusy(product, container string) resp.Error {
	return resp.Error("BUSY " + product + " is busy running a script. You can only call " + container +
		" KILL or SHUTDOWN NOSAVE.")
}

// errDisk returns the error for a script that may write while a disk error blocks writes. reason is the text of that
// disk error.
func errDisk(product, reason string) resp.Error {
	const refused = "Writable scripts are blocked. Use 'no-writes' flag for read only scripts."
	if _, why, ok := strings.Cut(reason, "AOF file: "); ok {
		return resp.Error("MISCONF " + product + " is configured to persist data to AOF, but it's currently unable to " +
			"persist to disk. " + refused + " AOF error: " + why)
	}
	return resp.Error("MISCONF " + product + " is configured to save RDB snapshots, but it's currently unable to " +
		"persist to disk. " + refused)
}

func errCompileScript(why error) resp.Error {
	return engine.Errorf("Error compiling script (new function): %s", why)
}

func errUnknownOption(option []byte) resp.Error {
	return engine.Errorf("Unknown option given: %s", option)
}

func errUnknownArgument(argument []byte) resp.Error {
	return engine.Errorf("Unknown argument %s", argument)
}

func errRestoredExists(name string) resp.Error {
	return engine.Errorf("Library %s already exists", name)
}

func errFunctionExists(name string) resp.Error {
	return engine.Errorf("Function %s already exists", name)
}

func errLibraryExists(name string) resp.Error {
	return engine.Errorf("Library '%s' already exists", name)
}

func errCompileFunction(why error) resp.Error {
	return engine.Errorf("Error compiling function: %s", why)
}

func errRegister(why string) resp.Error {
	return engine.Errorf("Error registering functions: %s", why)
}

func errMetadataValue(word string) resp.Error {
	return engine.Errorf("Invalid metadata value given: %s", word)
}

func errNoEngine(name string) resp.Error {
	return engine.Errorf("Engine '%s' not found", name)
}

func errDebugEngine(name []byte) resp.Error {
	return engine.Errorf("No scripting engine found with name '%s' to enable debug", name)
}

func errShebangOption(option string) resp.Error {
	return engine.Errorf("Unknown lua shebang option: %s", option)
}

func errShebangFlag(flag string) resp.Error {
	return engine.Errorf("Unexpected flag in script shebang: %s", flag)
}

func errShebangNoEngine(name string) resp.Error {
	return engine.Errorf("Could not find scripting engine '%s'", name)
}
