package frontport

import (
	"net/netip"
	"os/exec"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

func TestMachineHasItsAddressesAndItsContainers(t *testing.T) {
	runtime.LockOSThread() // It is never unlocked, so the thread ends with the test, and its namespace with it.
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		t.Skip("only root may make a network namespace:", err)
	}
	if _, err := exec.LookPath("ip"); err != nil {
		t.Skip("ip is missing; install iproute2")
	}
	ip := exec.Command("ip", "-batch", "-")
	ip.Stdin = strings.NewReader(`link add eth0 type veth peer name router
address add 10.1.0.1/24 dev eth0
address add 10.1.0.50/24 dev eth0
link add docker0 type bridge
link add port1 master docker0 type veth peer name container1
link add port2 master docker0 type veth peer name container2
address add 172.17.0.1/16 dev docker0
link add br0 type bridge
link add port3 master br0 type veth peer name container3
link add uplink master br0 type vxlan id 1 dstport 4789
address add 10.2.0.1/24 dev br0
`)
	if out, err := ip.CombinedOutput(); err != nil {
		t.Fatalf("ip: %v: %s", err, out)
	}
	var m machine
	for address, want := range map[string]bool{
		"10.1.0.1": true, "10.1.0.50": true, "10.1.0.2": false,
		"172.17.0.2": true, "172.18.0.2": false,
		"10.2.0.1": true, "10.2.0.2": false,
	} {
		if m.has(netip.MustParseAddr(address)) != want {
			t.Errorf("%s is on this machine: %v", address, !want)
		}
	}
}
