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

	errCannotWait = resp.Error("MULTI/EXEC or Lua script are not supported in CME mode unless the query targets a " +
		"single-slot index on the local node.")
	errUncovered = resp.Error("CLUSTERDOWN Some hash slots are not served, so the result would be incomplete. " +
		"SOMESHARDS accepts that")
	errNodeFailed   = resp.Error("it has failed")
	errNodeSilent   = resp.Error("it did not answer within the timeout")
	errNodeGarbled  = resp.Error("its reply is malformed")
	errInconsistent = resp.Error("TRYAGAIN Index or slot consistency check failed")
	errOtherSchema  = resp.Error("ERR the index has another definition here: drop it and create it again")
	errNotHere      = resp.Error("ERR the index does not exist here: repeat its FT.CREATE on any primary")
)

func errTooManyIndexes(most int64) error {
	return resp.Error(fmt.Sprintf("Maximum number of indexes reached (%d). Cannot create additional indexes.", most))
}

func errUnexpected(word string) error { return resp.Error("Unexpected argument `" + word + "`") }

func errScope(scope string) error {
	return resp.Error("ERR " + scope + " option is not valid in this configuration")
}

// errShard says which node a query lacks, and why.
func errShard(t *target, why error) error {
	return resp.Error(fmt.Sprintf("CLUSTERDOWN No result from the node %s: %v", t.address, why))
}

// errUnspread says which node a change of an index has not reached.
func errUnspread(t *target, why error) error {
	return resp.Error(fmt.Sprintf("ERR the command has taken effect on some shards only, and can be repeated. "+
		"The node %s is left out: %v", t.address, why))
}

// coded puts a code in front of an error that would begin with a client's own text. INFO counts errors by their first
// word, so there must be few of those.
func coded(err error) error {
	if err != nil && strings.HasPrefix(err.Error(), "`") {
		return resp.Error("ERR " + err.Error())
	}
	return err
}

const (
	errDialect   = schema.Error("DIALECT requires a non negative integer >=2 and <= 4")
	errOddParams = schema.Error("Parameter count must be an even number.")
	errReturnAs  = schema.Error("Unexpected parameter `AS` ")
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
