"""A model of a host firewall that evaluates iptables, ip6tables and nft rules without a kernel.

It takes commands as they would be run and packets as structured data, and returns whether each packet passes
and which rule decided. It uses only the standard library and performs no I/O. A lab test checks it against
the real tools and the kernel.
"""
