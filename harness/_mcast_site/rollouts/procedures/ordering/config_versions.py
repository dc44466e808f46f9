"""Compare the config_version of corosync.conf files, which need not specify one."""

from _mcast.config.cluster import ClusterConfig


def version_number(config: ClusterConfig) -> int:
    """Return the config_version of a file. A file without one counts as version 0, the oldest."""
    return config.version or 0


def is_newer(config: ClusterConfig, *, than: ClusterConfig) -> bool:
    """Return whether a file has a higher config_version than another file."""
    return version_number(config) > version_number(than)
