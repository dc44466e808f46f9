"""Probe tools of a plan, made by hand: what a test does not say of one has a value all the same."""

from dataclasses import fields
from ipaddress import IPv4Address
from typing import Any

from _mcast.config.cluster import Times, Transport
from _mcast.net.protocols.probes.omping_config import TransportMethod
from _mcast.plan.types.implementations import Made
from _mcast.plan.types.tools import PlanTool
from _mcast.plan.workloads.omping import PlanOmping

GROUP = IPv4Address("239.192.77.1")
_SETTINGS = {
    "name": "probe",
    "number": 7,
    "made": Made.NATIVE,
    "version": 4,
    "hosts": ("n1", "n2", "n3"),
    "server": "n1",
    "source": "",
    "group": GROUP,
    "port": 4321,
    "count": None,
    "period_s": 1.0,
    "size": None,
    "hops": 64,
    "mode": TransportMethod.ASM,
    "cluster_name": "pve",
    "transport": Transport.UDP,
    "net_mtu": 1500,
    "times": Times(),
    "message_s": 0.1,
    "two_node": False,
    "starts": (),
    "votes": (1, 1, 1),
    "expected_votes": 3,
    "differing": (),
    "start_s": 0.0,
    "stop_s": 10.0,
}


def probe_tool(
    kind: type[PlanTool] = PlanOmping, defaults: dict[str, Any] | None = None, **settings: Any
) -> PlanTool:
    """A tool of this class; ``defaults`` are of all tools of a test, and may have what this one lacks."""
    known = {field.name for field in fields(kind)}
    usual = {name: value for name, value in (_SETTINGS | (defaults or {})).items() if name in known}
    if "mode" in settings:
        settings["mode"] = TransportMethod(settings["mode"])
    return kind(**(usual | settings))
