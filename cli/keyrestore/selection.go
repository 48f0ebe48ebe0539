package keyrestore

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"valkey/internal/glob"
	"valkey/internal/slot"
)

// Selection is the keys that --keys, --database and --slots choose.
type Selection struct {
	// pattern and slots are nil for every key.
	pattern []byte
	slots   *slot.Set
	db      int
	oneDB   bool
}

// SetPattern takes the value of --keys.
func (s *Selection) SetPattern(value string) error {
	if value == "" || s.pattern != nil {
		return errors.New("--keys takes one pattern, such as 'session:*'")
	}
	s.pattern = []byte(value)
	return nil
}

// SetDatabase takes the value of --database.
func (s *Selection) SetDatabase(value string) (err error) {
	if s.db, err = strconv.Atoi(value); err != nil || s.db < 0 || s.oneDB {
		return errors.New("--database takes the number of one database")
	}
	s.oneDB = true
	return nil
}

// SetSlots takes the value of --slots.
func (s *Selection) SetSlots(value string) error {
	ranges := strings.Fields(strings.ReplaceAll(value, ",", " "))
	for i, r := range ranges {
		if !strings.Contains(r, "-") {
			ranges[i] = r + "-" + r
		}
	}
	slots, valid := slot.ParseRanges(strings.Join(ranges, " "))
	if !valid || slots.Empty() || s.slots != nil {
		return errors.New("--slots takes one list of slots from 0 to 16383, such as 0-99,512")
	}
	s.slots = slots
	return nil
}

// SlotsValue returns the value of --slots that chooses slots.
func SlotsValue(slots *slot.Set) string {
	return strings.ReplaceAll(slot.RangesText(slots.Ranges()), " ", ",")
}

// Given reports whether any of the options has been set.
func (s *Selection) Given() bool { return s.pattern != nil || s.slots != nil || s.oneDB }

func (s *Selection) hasDB(db int) bool { return !s.oneDB || db == s.db }

func (s *Selection) hasSlotOf(key []byte) bool { return s.slots == nil || s.slots.Has(slot.Of(key)) }

// has matches as SCAN does, for which * includes the empty key.
func (s *Selection) has(db int, key []byte) bool {
	return s.hasDB(db) && s.hasSlotOf(key) && (s.pattern == nil || string(s.pattern) == "*" || glob.Match(s.pattern, key))
}

func (s Selection) String() string {
	text := "the keys"
	if s.pattern != nil {
		text += fmt.Sprintf(" %q", s.pattern)
	}
	if s.slots != nil {
		text += " in the slots " + SlotsValue(s.slots)
	}
	if s.oneDB {
		text += fmt.Sprintf(" in database %d", s.db)
	}
	return text
}
