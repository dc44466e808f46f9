"""Parse and validate cluster configuration files: corosync.conf and cman's cluster.conf.

This package does not run clusters. ``read`` converts either format to the same ``ClusterConfig``
representation.
"""
