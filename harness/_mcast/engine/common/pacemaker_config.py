"""Generate the cluster information base (CIB) with which the installed Pacemaker starts in a lab."""

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from xml.etree.ElementTree import Element, SubElement, tostring

from _mcast.plan.types.fencing import SBD_TIMEOUT_FACTOR, FencingKind, FencingPolicy
from ..node_programs import fence_agent

_DEFAULT_FENCING_TIMEOUT_S = 60


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterNode:
    """A node with its name in the scenario (``plug``), and its name and ID in corosync.conf.

    ``is_listed`` is false for a node that joins later or has left. Pacemaker would fence it at start-up.
    """

    plug: str
    name: str
    node_id: int
    delay_s: float
    is_listed: bool = True


def cluster_information_base(policy: FencingPolicy, nodes: Sequence[ClusterNode]) -> str:
    """Return the contents of cib.xml.

    The cluster has one dummy resource, because Pacemaker does not fence a cluster without resources.
    """
    cib = Element(
        "cib", {"validate-with": "pacemaker-3.0", "admin_epoch": "0", "epoch": "1", "num_updates": "0"}
    )
    configuration = SubElement(cib, "configuration")
    _add_values(SubElement(configuration, "crm_config"), "cluster_property_set", "options", _options(policy))
    node_list = SubElement(configuration, "nodes")
    for node in nodes:
        if node.is_listed:
            SubElement(node_list, "node", id=str(node.node_id), uname=node.name)
    resources = SubElement(configuration, "resources")
    SubElement(resources, "primitive", {"class": "ocf"}, id="service", provider="pacemaker", type="Dummy")
    if policy.kind is FencingKind.PACEMAKER:
        device = SubElement(resources, "primitive", {"class": "stonith"}, id="power", type=fence_agent.NAME)
        _add_values(device, "instance_attributes", "power-parameters", _device_parameters(policy, nodes))
    SubElement(configuration, "constraints")
    SubElement(cib, "status")
    return tostring(cib, encoding="unicode")


def _options(policy: FencingPolicy) -> dict[str, str]:
    options = {
        "stonith-enabled": "true",
        "stonith-action": policy.action,
        "stonith-timeout": _seconds(_DEFAULT_FENCING_TIMEOUT_S + policy.power_wait_s),
        "dc-deadtime": _seconds(policy.startup_grace_s),
    }
    if policy.kind is FencingKind.SBD:
        waits_s = SBD_TIMEOUT_FACTOR * policy.timeout_s
        options["stonith-watchdog-timeout"] = _seconds(waits_s)
        options["stonith-timeout"] = _seconds(_DEFAULT_FENCING_TIMEOUT_S + waits_s)
    return options


def _device_parameters(policy: FencingPolicy, nodes: Sequence[ClusterNode]) -> dict[str, str]:
    parameters = {
        "pcmk_host_map": ";".join(f"{node.name}:{node.plug}" for node in nodes),
        "power_wait": f"{policy.power_wait_s:g}",
    }
    if policy.delays:
        parameters["pcmk_delay_base"] = ";".join(f"{node.name}:{_seconds(node.delay_s)}" for node in nodes)
    return parameters


def _add_values(parent: Element, tag: str, identifier: str, values: Mapping[str, str]) -> None:
    element = SubElement(parent, tag, id=identifier)
    for name, value in values.items():
        SubElement(element, "nvpair", id=f"{identifier}-{name}", name=name, value=value)


def _seconds(duration_s: float) -> str:
    return f"{math.ceil(duration_s)}s"
