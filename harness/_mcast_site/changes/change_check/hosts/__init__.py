"""Compare hosts, their firewalls and the cluster configuration before and after a change."""
