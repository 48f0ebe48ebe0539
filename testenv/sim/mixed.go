package sim

// Fleets with both kinds of sentinels: an operator replaces ours with stock ones or the reverse, and the replacement
// starts from the files that its predecessor left.

// swap puts a stock sentinel in the place of ours, or the other way round.
func (f *Fleet) swap(n *node) {
	if n.stock != nil {
		f.toOurs(n)
	} else if !n.packed && n.mon != nil {
		f.toStock(n)
	}
}

func (f *Fleet) toStock(n *node) {
	f.Logf("a stock sentinel runs in place of %s", n.addr())
	if n.Up {
		n.kill()
	}
	n.packed = true
	k := &stock{n: f.Net, fleet: f, check: f.check, at: n.at, host: n.host, port: n.port}
	k.World = f.World
	n.stock = k
	f.Net.endpoints[n.at] = k
	f.Net.stock = append(f.Net.stock, k)
	k.start(n.id, n.saved)
}

func (f *Fleet) toOurs(n *node) {
	f.Logf("a sentinel of ours runs in place of stock %s", n.addr())
	k := n.stock
	n.saved = k.state()
	k.kill()
	n.stock, n.packed = nil, false
	f.Net.endpoints[n.at] = n
	n.start()
}

// stocks returns the stock sentinels that currently stand in for ours.
func (f *Fleet) stocks() (out []*stock) {
	for _, n := range f.Nodes {
		if n.stock != nil {
			out = append(out, n.stock)
		}
	}
	return out
}
