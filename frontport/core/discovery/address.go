package discovery

import (
	"net/netip"
	"strconv"
	"strings"
)

// Address is where a sentinel listens.
type Address struct {
	Host string
	Port int
}

func (a Address) String() string {
	if strings.Contains(a.Host, ":") {
		return "[" + a.Host + "]:" + strconv.Itoa(a.Port)
	}
	return a.Host + ":" + strconv.Itoa(a.Port)
}

// parseAddress reads a host:port that package checkin has checked.
func parseAddress(text string) Address {
	colon := strings.LastIndexByte(text, ':')
	port, _ := strconv.Atoi(text[colon+1:])
	return Address{strings.Trim(text[:colon], "[]"), port}
}

func (a Address) isLoopback() bool {
	ip, err := netip.ParseAddr(a.Host)
	return a.Host == "localhost" || err == nil && ip.IsLoopback()
}
