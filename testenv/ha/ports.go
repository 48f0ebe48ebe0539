package ha

import (
	"errors"
	"fmt"

	"valkey/testenv"
)

// portStride is the distance between the first ports of two fleets that have fixed ports.
const portStride = 10

// ChoosePorts returns ports for the servers and then for the sentinels. first has the meaning of Options.Port.
func ChoosePorts(first int) ([]int, error) {
	if first == 0 {
		return reserve(servers + sentinels)
	}
	for base := first; base < first+1000; base += portStride {
		ports := []int{base, base + 1, base + 2, base + 20000, base + 20001, base + 20002}
		if tryPorts(ports...) == nil {
			return ports, nil
		}
	}
	return nil, fmt.Errorf("ha: no free ports above %d", first)
}

// ports returns the ports of a new fleet: the servers' and then the sentinels'.
func (o Options) ports() ([]int, error) {
	if o.Size == 0 {
		return ChoosePorts(o.Port)
	}
	if o.Port != 0 {
		return nil, errors.New("ha: a fleet of a chosen size cannot have chosen ports")
	}
	return reserve(2 * o.Size)
}

// shardPorts returns the ports for the servers of an additional shard. after is the preceding shard.
func (o Options) shardPorts(after *Fleet) ([]int, error) {
	if o.Port == 0 {
		return reserve(o.size())
	}
	ports, err := ChoosePorts(after.Servers[0].Port() + portStride)
	if err != nil {
		return nil, err
	}
	return ports[:servers], nil
}

// busConfig reserves a cluster bus port for the server on port, and returns the directive that names it.
func (o Options) busConfig(port int) (string, error) {
	near, err := o.portsNear(busOffset, port)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("cluster-port %d\n", near[0]), nil
}

// portsNear reserves one port for each of ports. It uses port+offset if Options.Port is set and all such ports are
// free, and otherwise any free ports.
func (o Options) portsNear(offset int, ports ...int) ([]int, error) {
	var near []int
	for _, port := range ports {
		near = append(near, port+offset)
	}
	if o.Port != 0 && tryPorts(near...) == nil {
		return near, nil
	}
	return reserve(len(ports))
}

// reserve returns count free ports, which the kernel does not hand out again before the nodes have bound them.
func reserve(count int) ([]int, error) {
	ports := make([]int, count)
	for i := range ports {
		port, err := testenv.ReservePort(0)
		if err != nil {
			return nil, fmt.Errorf("ha: %w", err)
		}
		ports[i] = port
	}
	return ports, nil
}

// reserveRange returns the first of count consecutive free ports, at or above from.
func reserveRange(from, count int) (int, error) {
	first := from
	for port := from; port < from+1000; port++ {
		if tryPorts(port) != nil {
			first = port + 1
		} else if port == first+count-1 {
			return first, nil
		}
	}
	return 0, fmt.Errorf("ha: no %d free ports in a row above %d", count, from)
}

// tryPorts reserves the given ports, or returns why one of them cannot be bound now.
func tryPorts(ports ...int) error {
	for _, port := range ports {
		if _, err := testenv.ReservePort(port); err != nil {
			return fmt.Errorf("ha: %w", err)
		}
	}
	return nil
}
