"""Linux kernel interfaces: namespaces, netlink, nftables and socket options."""
