"""Audit a cluster configuration in either format."""

from functools import lru_cache
from pathlib import Path

from . import cluster_conf, cman_audit, corosync_audit, corosync_conf
from .gaps import Audit
from .read import normalise
from .sections import parse

_FILE = Path("config")


@lru_cache(maxsize=16)
def audit(text: str) -> Audit:
    """Return the settings of a cluster configuration that the plan does not model.

    The text must be a valid corosync.conf or cluster.conf.
    """
    text, is_xml = normalise(text)
    if is_xml:
        return cman_audit.audit(cluster_conf.elements(text, _FILE))
    root = parse(text, _FILE, [])
    return corosync_audit.audit(root, corosync_conf.examine(root, _FILE, []))
