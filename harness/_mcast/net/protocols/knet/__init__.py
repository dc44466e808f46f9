"""Kronosnet (knet), the transport of corosync 3, with the behaviour of version 1.25.

``transport.KnetTransport`` is the state machine, which uses no I/O or clock. It monitors each link with pings
(``link``), discovers the path MTU (``path_mtu``) and carries messages over the usable links (``peer``).
"""
