"""Find the settings in a cluster.conf that the plan does not model.

Every element and attribute is reported, unless the plan uses it or this module lists it as having no effect
on the network.
"""

from __future__ import annotations

from collections.abc import Iterator

from multicast_harness._internal.assumptions import AssumptionKind
from multicast_harness._internal.scenario.cluster_config import keys
from multicast_harness._internal.scenario.cluster_config.cluster_conf import Element
from multicast_harness._internal.scenario.cluster_config.corosync_audit import TIMERS
from multicast_harness._internal.scenario.cluster_config.gaps import (
    NOT_MODELLED,
    REPEATED,
    SECOND_LINK,
    Audit,
    Gap,
    Setting,
    quote,
)
from multicast_harness._internal.scenario.cluster_config.keys import _words
from multicast_harness._internal.scenario.source.suggestions import closest

_PLANNED = {
    "cluster": {"name"},
    "cluster/cman": {"two_node", "expected_votes", "port", "transport", "broadcast"},
    "cluster/cman/multicast": {"addr", "ttl"},
    "cluster/totem": TIMERS | {"netmtu"},
    "cluster/clusternodes": set(),
    "cluster/clusternodes/clusternode": {"name", "votes"},
}
_HARMLESS = {
    "cluster": {"config_version", "alias"},
    "cman": {"keyfile", "nodename", "shutdown_timeout", "ccsd_poll", "debug", "quorum_dev_poll"},
    "totem": {"version", "secauth", "keyfile", "threads", "rrp_mode"},
    "clusternode": {"nodeid", "weight"},
}
"""The cluster.conf attributes that can safely be left out of the audit report, keyed by XML element.

Each attribute either affects only the local node, is checked separately for consistency between nodes, or
tunes a feature that the audit already reports.
"""
_SERVICE_ELEMENTS = _words(
    """
    fence unfence fencedevices fence_daemon fence_xvmd rm logging dlm gfs_controld group clvmd uidgid
    """
)
"""The cluster.conf elements for services that react to membership changes.

These services do not affect how the ring forms.
"""
_INACTIVE = {"vsftype": "none", "send_join": "0", "heartbeat_failures_allowed": "0"}


def audit(root: Element) -> Audit:
    """Return the settings in a parsed cluster.conf that the simulation does not model."""
    elements = (root, *root.find("cman"), *root.find("totem"))
    settings = {
        key: Setting(element.line, value) for element in elements for key, value in element.attributes.items()
    }
    # cman encrypts with the cluster name as its key unless secauth is off.
    is_plain = "secauth" in settings and settings["secauth"].value == "off"
    return Audit(
        gaps=tuple(_element_gaps(root, root.name)),
        settings=settings,
        addresses=tuple(
            Setting(node.line, node.attributes.get("name", "")) for node in root.find("clusternode")
        ),
        encryption=("none", "none") if is_plain else ("cman", "cman"),
    )


def _element_gaps(element: Element, path: str) -> Iterator[Gap]:
    yield from _attribute_gaps(element, path)
    seen: set[str] = set()
    for child in element.children:
        child_path, text = f"{path}/{child.name}", quote(child.name)
        if child.name in _SERVICE_ELEMENTS:
            continue
        if child.name in {"altname", "altmulticast"}:
            yield Gap(line=child.line, text=text, reason=SECOND_LINK)
        elif child.name == "quorumd":
            reason = "the quorum disk and its votes are not modelled"
            yield Gap(line=child.line, text=text, reason=reason)
        elif child_path not in _PLANNED:
            yield Gap(line=child.line, text=text, reason="this element is not modelled")
        elif child.name in seen and child.name != "clusternode":
            yield Gap(line=child.line, text=text, reason=REPEATED)
        else:
            yield from _element_gaps(child, child_path)
        seen.add(child.name)


def _attribute_gaps(element: Element, path: str) -> Iterator[Gap]:
    known = keys.CMAN.get(element.name, frozenset())
    for key, value in element.attributes.items():
        if _INACTIVE.get(key) == value or key in _HARMLESS.get(element.name, ()):
            continue
        if key in _PLANNED[path]:
            continue
        if key in known:
            yield Gap(line=element.line, text=quote(key, value), reason=NOT_MODELLED)
        else:
            reason = f"this attribute is not recognised, so it was ignored{closest(key, known)}"
            yield Gap(line=element.line, text=quote(key), reason=reason, kind=AssumptionKind.NOT_PARSED)
