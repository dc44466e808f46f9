"""The kernel's reassembly settings in the current network namespace."""

from pathlib import Path

from _mcast.net.protocols.fragments import REASSEMBLY_TIMEOUT_S, SYSCTL_PREFIX, scaled_timeout_s

_CONNTRACK_TIMEOUT = Path("/proc/sys/net/netfilter/nf_conntrack_frag6_timeout")
"""Connection tracking reassembles IPv6 itself, with a separate timeout."""


def sysctl_file(version: int, name: str) -> Path:
    """Return the file of a setting, such as ``high_thresh``, for an IP version."""
    return Path("/proc/sys", *f"{SYSCTL_PREFIX[version]}_{name}".split("."))


def scale_timeout(version: int, speed: float) -> None:
    """Divide the timeout of an IP version by the speed of the lab, if it still has its default value."""
    files = [sysctl_file(version, "time")]
    if version == 6:
        files.append(_CONNTRACK_TIMEOUT)
    for file in files:
        if file.exists() and int(file.read_bytes()) == REASSEMBLY_TIMEOUT_S[version]:
            file.write_text(str(scaled_timeout_s(version, speed)))
