package traffic

import (
	"errors"
	"strings"
	"time"

	"valkey/testenv"
)

// ReplyError is an error reply.
type ReplyError string

func (e ReplyError) Error() string { return string(e) }

// ErrorCode returns the first word of an error reply, or "" for other errors.
func ErrorCode(err error) string {
	reply, _ := errors.AsType[ReplyError](err)
	code, _, _ := strings.Cut(string(reply), " ")
	return code
}

// MovedTo returns the address in a MOVED reply, or "" for other errors.
func MovedTo(err error) string {
	if ErrorCode(err) != "MOVED" {
		return ""
	}
	words := strings.Fields(err.Error())
	return words[len(words)-1]
}

// ErrorIn returns a reply as a [ReplyError], or nil if it is no error.
func ErrorIn(reply any) error {
	if text, isError := reply.(testenv.Error); isError {
		return ReplyError(text)
	}
	return nil
}

// Exchange sends commands in one write, and reads their replies up to the first error. limit is for each reply.
func Exchange(c *testenv.Client, limit time.Duration, commands ...[]any) (replies []any, err error) {
	var request []byte
	for _, words := range commands {
		request = testenv.AppendCommand(request, words...)
	}
	if err := c.Send(request); err != nil {
		return nil, err
	}
	for range commands {
		reply, err := c.ReadWithin(limit)
		if err == nil {
			err = ErrorIn(reply)
		}
		if err != nil {
			return nil, err
		}
		replies = append(replies, reply)
	}
	return replies, nil
}
