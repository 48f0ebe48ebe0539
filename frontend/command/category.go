package command

import (
	"errors"
	"math/bits"
	"slices"
)

// A Category is a set of access-control categories. The order of the bits is the order of ACL CAT.
type Category uint64

// The categories.
const (
	CategoryKeyspace Category = 1 << iota
	CategoryRead
	CategoryWrite
	CategorySet
	CategorySortedSet
	CategoryList
	CategoryHash
	CategoryString
	CategoryBitmap
	CategoryHyperloglog
	CategoryGeo
	CategoryStream
	CategoryPubsub
	CategoryAdmin
	CategoryFast
	CategorySlow
	CategoryBlocking
	CategoryDangerous
	CategoryConnection
	CategoryTransaction
	CategoryScripting
	CategoryJSON
	CategoryBloom
	CategorySearch
	categoryEnd
)

// ofModules are the categories that exist only while their modules are on.
const ofModules = CategoryJSON | CategoryBloom | CategorySearch

var categoryNames = []string{
	"keyspace", "read", "write", "set", "sortedset", "list", "hash", "string", "bitmap", "hyperloglog", "geo", "stream",
	"pubsub", "admin", "fast", "slow", "blocking", "dangerous", "connection", "transaction", "scripting",
	"json", "bloom", "search",
}

// topics are the categories that a command's Group can imply, such as CategoryList for GroupList.
const topics = CategoryKeyspace | CategorySet | CategorySortedSet | CategoryList | CategoryHash | CategoryString |
	CategoryBitmap | CategoryHyperloglog | CategoryGeo | CategoryStream | CategoryConnection | CategoryTransaction |
	CategoryScripting

// categoriesMax is how many categories a server can have: the bits of a Category.
const categoriesMax = 64

// ErrCategoriesFull means that no further category can be added.
var ErrCategoriesFull = errors.New("the server has as many ACL categories as it can have")

// Categories are the categories that a server has.
type Categories struct {
	// names is indexed by bit number. It is empty for a category that does not exist.
	names [categoriesMax]string
	// owners names, for each bit, the loaded library that added the category, if any.
	owners [categoriesMax]string
	// added is the set of categories that libraries have added, even if they have since been unloaded.
	added Category
}

// use registers the built-in categories in c as existing on this server.
func (cs *Categories) use(c Category) {
	for i, name := range categoryNames {
		if c&(1<<i) != 0 {
			cs.names[i] = name
		}
	}
}

// Names lists the wire names, without the @, in the order of ACL CAT.
func (cs *Categories) Names() []string {
	return slices.DeleteFunc(slices.Clone(cs.names[:]), func(name string) bool { return name == "" })
}

// ByName returns the category with a name (without the @), ignoring case, or zero if there is none.
func (cs *Categories) ByName(name []byte) Category {
	for i, n := range &cs.names {
		if n != "" && equalFold(name, n) {
			return 1 << i
		}
	}
	return 0
}

// Add creates a category for a module library, or hands it the category of that name that an unloaded library has left
// behind. The error is ErrNameTaken or ErrCategoriesFull.
func (cs *Categories) Add(module, name string) (Category, error) {
	c := cs.ByName([]byte(name))
	if c == 0 {
		free := slices.Index(cs.names[len(categoryNames):], "")
		if free < 0 {
			return 0, ErrCategoriesFull
		}
		c = categoryEnd << free
	} else if c&cs.added == 0 || cs.owners[c.bit()] != "" {
		return 0, ErrNameTaken
	}
	cs.names[c.bit()], cs.owners[c.bit()] = name, module
	cs.added |= c
	return c, nil
}

// release ends module's ownership of its ACL categories. It then deletes every module-defined category that has no
// owner and for which needed returns false.
func (cs *Categories) release(module string, needed func(c Category, name string) bool) {
	for i := range categoriesMax {
		if cs.owners[i] == module {
			cs.owners[i] = ""
		}
		if c := Category(1) << i; c&cs.added != 0 && cs.owners[i] == "" && !needed(c, cs.names[i]) {
			cs.names[i] = ""
			cs.added &^= c
		}
	}
}

func (c Category) bit() int { return bits.TrailingZeros64(uint64(c)) }

// String is the wire name of a single built-in category, without the @.
func (c Category) String() string {
	if i := c.bit(); i < len(categoryNames) && c == 1<<i {
		return categoryNames[i]
	}
	return ""
}

// deriveCategories returns s.Categories plus the categories that the command's group and flags imply. A container
// command, such as CONFIG, only holds subcommands, so its group implies no category.
func deriveCategories(s *Spec, container bool) Category {
	c := s.Categories
	if c&topics == 0 && !container {
		c |= groups[s.Group].topic
	}
	for _, implied := range [...]struct {
		flag Flag
		cat  Category
	}{
		{Write, CategoryWrite},
		{Admin, CategoryAdmin | CategoryDangerous},
		{Pubsub, CategoryPubsub},
		{Blocking, CategoryBlocking},
	} {
		if s.Flags.Has(implied.flag) {
			c |= implied.cat
		}
	}
	// A read-only script still runs arbitrary commands, so it is not in @read.
	if s.Flags.Has(Readonly) && c&CategoryScripting == 0 {
		c |= CategoryRead
	}
	if s.Flags.Has(Fast) {
		return c | CategoryFast
	}
	return c | CategorySlow
}
