package shell

import (
	"cmp"
	"os"
	"strings"

	"github.com/rs/zerolog"

	"valkey/configs"
)

// WarnOfLocale warns if the locale would make Valkey collate strings other than by their bytes, as this server always
// does.
func WarnOfLocale(log zerolog.Logger, c *configs.Config) {
	locale := cmp.Or(c.LocaleCollate, os.Getenv("LC_ALL"), os.Getenv("LC_COLLATE"), os.Getenv("LANG"), "C")
	if name, _, _ := strings.Cut(locale, "."); name != "C" && name != "POSIX" {
		log.Warn().Str("locale", locale).Msg("SORT ALPHA and Lua order strings by bytes, and not by the locale of the " +
			"environment as in Valkey. Set locale-collate C to accept that")
	}
}
