// Package info implements INFO. Each section is a table with one row per field. A row names the field and says where
// its value comes from; the value's type decides its format.
//
// To add a field, add a row. Names, order and formats are Valkey's, because monitoring systems parse them. A field for
// a feature that this server lacks has the value that Valkey shows when the feature is not in use. Start reading at
// sections.
package info

import "valkey/server/engine"

// Commands lists the commands of this package.
var Commands = []engine.Command{Info}
