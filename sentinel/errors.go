package sentinel

import (
	"errors"
	"fmt"

	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/quorum"
	"valkey/sentinel/monitor"
)

// Error replies, without the leading dash. Where Valkey has the same error, the text is identical.
const (
	errNoSuchPrimary   = resp.Error("ERR No such master with that name")
	errSave            = resp.Error("ERR Failed to save config file. Check server logs.")
	errHelloOnly       = resp.Error("ERR Only HELLO messages are accepted by Sentinel instances.")
	errInProgress      = resp.Error("INPROG Failover already in progress")
	errNoGoodReplica   = resp.Error("NOGOODSLAVE No suitable replica to promote")
	errNoGoodPrimary   = resp.Error("NOGOODPRIMARY Primary does not support FAILOVER command")
	errFailoverOption  = resp.Error("ERR Unknown failover option specified")
	errQuorumNumber    = resp.Error("ERR Invalid quorum")
	errPortNumber      = resp.Error("ERR Invalid port")
	errQuorumSmall     = resp.Error("ERR Quorum must be 1 or greater.")
	errHost            = resp.Error("ERR Invalid IP address or hostname specified")
	errDuplicate       = resp.Error("ERR Duplicate master name.")
	errPort            = resp.Error("ERR Invalid port number.")
	errNotificationRun = resp.Error("ERR Notification script seems non existing or non executable")
	errReconfigRun     = resp.Error("ERR Client reconfiguration script seems non existing or non executable")
	errScriptsDenied   = resp.Error("ERR Reconfiguration of scripts path is denied for security reasons. Check the " +
		"deny-scripts-reconfig configuration directive in your Sentinel configuration")
	errSimulation  = resp.Error("ERR Unknown failure simulation specified")
	errConfigUsage = resp.Error("ERR Only SENTINEL CONFIG GET <param> [<param> <param> ...] / SET <param> <value> " +
		"[<param> <value> ...] are supported.")
	errNoShutdown       = resp.Error("ERR No shutdown in progress.")
	errShutdownFailover = resp.Error("ERR SHUTDOWN FAILOVER is only supported in cluster mode.")

	// Errors that Valkey does not have.
	errNoQuorum        = resp.Error("NOQUORUM No majority of the Sentinels' group is in reach, nothing was done")
	errUnconfirmed     = errNoQuorum + ": consistent-reads is set; SENTINEL LOCAL shows this Sentinel's own view"
	errUnknown         = resp.Error("NOQUORUM The Sentinels' group has not answered in time, the request may be done yet")
	errOlder           = resp.Error("ERR FORCE needs a group whose Sentinels all know it; upgrade the others")
	errUnsupported     = resp.Error("ERR Not all Sentinels of the group can read this request, nothing was done")
	errForcedTarget    = resp.Error("ERR FORCE cannot be combined with TO unless the servers have two histories")
	errTargetUsage     = resp.Error("ERR TO takes <host> <port> or <host>:<port>")
	errPauseSeconds    = resp.Error("ERR The time of a pause is a whole number of seconds from 1 to 31536000")
	errPauseReason     = resp.Error("ERR The reason for a pause has at most 256 bytes")
	errFrontReport     = resp.Error("ERR The report of a front port is malformed, too long, or not sent over TCP")
	errShardUnknown    = resp.Error("ERR No server of that primary has told yet whether it is a shard")
	errPortsPending    = resp.Error("ERR A majority of the sentinels has yet to agree on the shards' ports")
	errFormerNameTwice = resp.Error("ERR Shards of several clusters have had that name; name a present shard")
	errTaskUsage       = resp.Error("ERR SENTINEL TASK takes HOLD <holder>, or END or BACKUP <holder> <outcome>")
	errTaskText        = resp.Error("ERR The holder of a task has 1 to 256 bytes, and its outcome at most 256")
	errTaskRuns        = resp.Error("NOLEASE Another task is running")
	errTaskEnded       = resp.Error("NOLEASE The lease has ended, and another task may have run since")
	errNoMember        = resp.Error("ERR No such member of the Sentinels' group; SENTINEL QUORUM MEMBERS shows their ids")
	errNoPassword      = resp.Error("NOPASS The user needs no password")
	errTwin            = resp.Error("ERR This Sentinel has the same id; remove myid from the copied file, and restart")
	errLastVoter       = resp.Error("ERR The last voter of the Sentinels' group stays")
	errLocalUsage      = resp.Error("ERR SENTINEL LOCAL takes PRIMARIES, PRIMARY <name>, REPLICAS <name> or " +
		"GET-PRIMARY-ADDR-BY-NAME <name>")
	errName          = resp.Error("ERR Invalid argument: the name or the address is empty or too long")
	errNoLegacyProof = resp.Error("NOAUTH No member of this Sentinel's group needs the legacy proof")
)

func errConfigArgument(name []byte) resp.Error {
	return session.Errorf("Invalid argument '%s' to SENTINEL CONFIG SET", name)
}

func errConfigDuplicate(name []byte) resp.Error {
	return session.Errorf("Duplicate argument '%s' to SENTINEL CONFIG SET", name)
}

func errConfigMissing(name []byte) resp.Error {
	return session.Errorf("Missing argument '%s' value", name)
}

func errConfigValue(value, name []byte) resp.Error {
	return session.Errorf("Invalid value '%s' to SENTINEL CONFIG SET '%s'", value, name)
}

func errPrimaryByName(host string) resp.Error {
	return session.Errorf("resolve-hostnames is needed: the primary '%s' is known by a name that is not resolved", host)
}

func errPeerByName(host string) resp.Error {
	return session.Errorf("resolve-hostnames is needed: the configuration file has the quorum-peer '%s'", host)
}

func errSetOption(name []byte) resp.Error {
	return session.Errorf("Unknown option or number of arguments for SENTINEL SET '%s'", name)
}

func errSetValue(value, name string) resp.Error {
	return session.Errorf("Invalid argument '%s' for SENTINEL SET '%s'", value, name)
}

func errControlCharacter(index int, what string) resp.Error {
	return session.Errorf("Invalid argument at index %d for %s: control characters are not allowed", index, what)
}

func errDebugOption(name []byte) resp.Error {
	return session.Errorf("Unknown option or number of arguments for SENTINEL DEBUG '%s'", name)
}

func errDebugValue(value, name []byte) resp.Error {
	return session.Errorf("Invalid argument '%s' for SENTINEL DEBUG '%s'", value, name)
}

func errQuorumSubcommand(name []byte) resp.Error {
	return session.Errorf("unknown subcommand or wrong number of arguments for '%s'. Try SENTINEL HELP.", name)
}

// refusals maps the errors of the monitor and of the replicated log to error replies.
var refusals = []struct {
	err  error
	text resp.Error
}{
	{monitor.ErrNoSuchPrimary, errNoSuchPrimary},
	{monitor.ErrDuplicate, errDuplicate},
	{monitor.ErrInProgress, errInProgress},
	{monitor.ErrNoGoodReplica, errNoGoodReplica},
	{monitor.ErrNoGoodPrimary, errNoGoodPrimary},
	{monitor.ErrForcedTarget, errForcedTarget},
	{monitor.ErrOlderMember, errOlder},
	{monitor.ErrUnsupported, errUnsupported},
	{monitor.ErrNoQuorum, errNoQuorum},
	{monitor.ErrUnknownOutcome, errUnknown},
	{monitor.ErrScriptsDenied, errScriptsDenied},
	{monitor.ErrBadValue, errName},
	{quorum.ErrNoQuorum, errNoQuorum},
	{quorum.ErrUnknown, errUnknown},
	{quorum.ErrNoMember, errNoMember},
	{quorum.ErrLastVoter, errLastVoter},
}

// explained appends the cause why to an error reply, so that the reply still begins with Valkey's text.
func explained(text resp.Error, why string) resp.Error {
	if why == "" {
		return text
	}
	return text + resp.Error(": "+why)
}

// refusal converts err to an error reply.
func refusal(err error) resp.Error {
	for _, r := range refusals {
		if errors.Is(err, r.err) {
			return r.text
		}
	}
	return session.Errorf("%v", err)
}

// errTooFew is CKQUORUM's refusal, in stock Sentinel's words.
func errTooFew(u monitor.Quorum) resp.Error {
	text := fmt.Sprintf("NOQUORUM %d usable Sentinels. ", u.Usable)
	if u.Paused && u.Quorum && u.Majority {
		return resp.Error(text + "The quorum can be reached, but no automatic failover is authorized")
	}
	if !u.Quorum {
		text += "Not enough available Sentinels to reach the specified quorum for this master"
	}
	if !u.Majority || u.Quorum {
		if !u.Quorum {
			text += ". "
		}
		text += "Not enough available Sentinels to reach the majority and authorize a failover"
	}
	return resp.Error(text)
}
