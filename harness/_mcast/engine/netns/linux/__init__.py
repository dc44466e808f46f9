"""Linux kernel interfaces: namespaces, netlink, nftables and socket options.

pyroute2 encodes the rtnetlink messages, because its classes are maintained upstream. Its sockets are not
used, because each ``IPRoute(netns=...)`` forks a child. It is slow to import, so only labs import it. Most of
the remaining time is spent in the kernel, so C code would gain little.
"""
