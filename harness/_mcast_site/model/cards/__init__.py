"""The network cards of the hosts, and the switch ports that they use."""
