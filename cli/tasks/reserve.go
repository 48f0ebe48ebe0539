package tasks

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"valkey/cli/sentinels"
)

// checkReserve refuses a value with which no client outside priority-subnets could connect to the primary. The write
// test after each step would miss that, as the task itself probably connects from a priority subnet.
func (c *change) checkReserve() error {
	if c.lacksPrimary() {
		return nil
	}
	primary := c.fleet.primary
	before, _ := primary.Record("CONFIG", "GET", "maxclients", "maxclients-reserved", "priority-subnets")
	if before.Int("maxclients") == 0 { // Redis 6 refuses a multi-name CONFIG GET, and lacks maxclients-reserved.
		return nil
	}
	after := maps.Clone(before)
	after[c.name] = c.value
	if !hasReserve(after) {
		return nil
	}
	clients, _ := primary.OtherClients() // If CLIENT LIST is denied, the check passes.
	if !shutsOut(after, clients) || shutsOut(before, clients) {
		return nil
	}
	return fmt.Errorf("clients outside priority-subnets could not connect: %s has %d of them, and would allow %d", primary,
		outsiders(after, clients), max(unreserved(after), 0))
}

func hasReserve(settings sentinels.Row) bool {
	return settings["priority-subnets"] != "" && settings.Int("maxclients-reserved") > 0
}

func unreserved(settings sentinels.Row) int64 {
	return settings.Int("maxclients") - settings.Int("maxclients-reserved")
}

func shutsOut(settings sentinels.Row, clients []sentinels.Row) bool {
	return hasReserve(settings) && outsiders(settings, clients) >= max(unreserved(settings), 1)
}

// outsiders counts the clients whose address is outside priority-subnets.
func outsiders(settings sentinels.Row, clients []sentinels.Row) (count int64) {
	subnets := strings.Fields(strings.ReplaceAll(settings["priority-subnets"], ",", " "))
	for _, c := range clients {
		from, _ := netip.ParseAddrPort(c["addr"]) // A Unix socket is in no subnet.
		address := from.Addr().Unmap().WithZone("")
		if !slices.ContainsFunc(subnets, func(subnet string) bool { return isInSubnet(address, subnet) }) {
			count++
		}
	}
	return count
}

// isInSubnet reports whether address is in subnet, which is a CIDR prefix or a single address.
func isInSubnet(address netip.Addr, subnet string) bool {
	if only, err := netip.ParseAddr(subnet); err == nil {
		return only.Unmap() == address
	}
	prefix, err := netip.ParsePrefix(subnet)
	return err == nil && prefix.Contains(address)
}
