package search

import (
	"fmt"
	"strings"

	"valkey/frontend/resp"
	"valkey/server/search/schema"
)

const (
	errPrefix = resp.Error("The user does not have permission to access the key prefix")
	errNoJSON = resp.Error("JSON module is not loaded.")

	// Client libraries for RediSearch compare these two messages in full, so they must not change.
	errUnknownIndexName = resp.Error("Unknown index name")
	errIndexExists      = resp.Error("Index already exists")

	errNoCursor     = resp.Error("Cursor does not exist")
	errNoSetting    = resp.Error("Invalid option")
	errFixedSetting = resp.Error("Not modifiable at runtime")

	errSuggestionScore = resp.Error("ERR invalid score")
	errSuggestionText  = resp.Error("ERR a suggestion must not be empty or contain a zero byte")
	errLongPrefix      = resp.Error("ERR the prefix is longer than 256 bytes")

	errNoSuchField    = resp.Error("No such field")
	errNoTagField     = resp.Error("Not a tag field")
	errDistance       = resp.Error("ERR DISTANCE must be a number from 1 to 4")
	errSynonym        = resp.Error("ERR a synonym must not be empty or contain a zero byte")
	errNoHighlighting = resp.Error("Cannot use HIGHLIGHT/SUMMARIZE because NOOFFSETS or NOHL was specified at index level")

	errCannotWait = resp.Error("MULTI/EXEC or Lua script are not supported in CME mode unless the query targets a " +
		"single-slot index on the local node.")
	errUncovered = resp.Error("CLUSTERDOWN Some hash slots are not served, so the result would be incomplete. " +
		"SOMESHARDS accepts that")
	errNodeFailed   = resp.Error("it has failed")
	errNodeSilent   = resp.Error("it did not answer within the timeout")
	errNodeGarbled  = resp.Error("its reply is malformed")
	errKeysLeft     = resp.Error("TRYAGAIN The slot of the index has moved during the query")
	errInconsistent = resp.Error("TRYAGAIN Index or slot consistency check failed")
	errOtherSchema  = resp.Error("ERR the index has another definition here: drop it and create it again")
	errNotHere      = resp.Error("ERR the index does not exist here: repeat its FT.CREATE on any primary")
)

func errTooManyIndexes(most int64) error {
	return resp.Error(fmt.Sprintf("Maximum number of indexes reached (%d). Cannot create additional indexes.", most))
}

// errUnknownIndex combines the wording of RediSearch 2, RediSearch 8 and valkey-search, so that the clients of each
// recognize it.
func errUnknownIndex(notFound error) error {
	return resp.Error("Unknown index name: no such index. " + notFound.Error())
}

// errAlsoUnknownIndexName appends RediSearch's wording to notFound, since some client libraries look for it in
// valkey-search's reply too.
func errAlsoUnknownIndexName(notFound error) error {
	return resp.Error(notFound.Error() + " (" + errUnknownIndexName.Error() + ")")
}

func errCursorNotFound(id int) error { return resp.Error(fmt.Sprintf("Cursor not found, id: %d", id)) }

func errBudget(most int) error {
	return resp.Error(fmt.Sprintf("OOM aggregations and cursors would hold more than %d bytes. "+
		"Load fewer fields, narrow the query, or close other cursors", most))
}

func errNoDictionary(name string) error { return resp.Error("Dict does not exist: " + name) }

func errNoProperty(name string) error { return resp.Error("Property `" + name + "` is not in schema") }

func errWeight(name string) error {
	return schema.Errorf("%s must be a number that is not negative", name)
}

var errTooManyCursors = resp.Error(fmt.Sprintf("INDEX_CURSOR_LIMIT of %d has been reached for an index", cursorsMax))

func errUnexpected(word string) error { return resp.Error("Unexpected argument `" + word + "`") }

func errScope(scope string) error {
	return resp.Error("ERR " + scope + " option is not valid in this configuration")
}

// Errors of the commands that change definitions.
const (
	errAliasExists   = resp.Error("Alias already exists")
	errNoAlias       = resp.Error("Alias does not exist")
	errAliasIsIndex  = resp.Error("Alias conflicts with an existing index name")
	errAliasOfNoName = resp.Error("Unknown index name (or name is an alias itself)")

	errAlterSchema = resp.Error("ALTER must be followed by SCHEMA")
	errAlterAction = resp.Error("Unknown action passed to ALTER SCHEMA")

	errPurgeInterrupted = resp.Error("ERR the index was dropped or replaced while its keys were being deleted")
	errPurgeMoving      = resp.Error("TRYAGAIN slots keep moving, so the index stays, and may have keys left")
	errPurgeCannotWait  = resp.Error("ERR a transaction or script cannot delete the keys of an index on other shards")

	// unknownSubcommand begins the error from a node whose release lacks a subcommand of FT._SHARD.
	unknownSubcommand = "ERR unknown subcommand"
)

// errOutdated returns the error for a command that node t cannot apply, because of its release or its permissions.
func errOutdated(t *target, why error) error {
	return resp.Error(fmt.Sprintf("ERR the node %s cannot take part in this command. Upgrade it, and give the user of "+
		"replication all of @search and all keys. It says: %v", t.address, why))
}

func errMerge(name string, why error) error {
	return resp.Error(fmt.Sprintf("ERR the index %.128q is refused: %v", name, why))
}

// errShard returns the error for a query that got no result from node t.
func errShard(t *target, why error) error {
	return resp.Error(fmt.Sprintf("CLUSTERDOWN No result from the node %s: %v", t.address, why))
}

// errUnspread returns the error for a change of the index definitions that has not reached node t.
func errUnspread(t *target, why error) error {
	return resp.Error(fmt.Sprintf("ERR the command has taken effect on some shards only, and can be repeated. "+
		"The node %s is left out: %v", t.address, why))
}

// coded prefixes "ERR" to an error that would otherwise begin with text from the client. INFO counts errors by their
// first word, so there must be few distinct first words.
func coded(err error) error {
	if err != nil && strings.HasPrefix(err.Error(), "`") {
		return resp.Error("ERR " + err.Error())
	}
	return err
}

const (
	errDialect     = schema.Error("DIALECT requires a non negative integer >=1 and <= 4")
	errVectorParam = schema.Error("The vector must be a parameter, such as $vector")
	errNoRadius    = schema.Error("RANGE needs a RADIUS")
	errLongMark    = schema.Error("A tag or separator must not be longer than 256 bytes")
	errOddParams   = schema.Error("Parameter count must be an even number.")
	errReturnAs    = schema.Error("Unexpected parameter `AS` ")
)

func errTimeoutRange(most int) error {
	return schema.Errorf("TIMEOUT must be a positive integer greater than 0 and cannot exceed %d.", most)
}

func errParamTwice(name string) error {
	return schema.Errorf("Parameter %s is already defined.", name)
}

func errInfoOption(word string) error {
	return schema.Errorf("Unexpected parameter: %s", word)
}
