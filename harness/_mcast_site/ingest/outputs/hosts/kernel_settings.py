"""Parsers for multicast-related Linux settings, as printed by ``sysctl`` or ``grep . /proc/sys``.

The settings are described in the kernel's Documentation/networking/ip-sysctl.rst. Unrelated settings are
recognised but produce no facts.
"""

import re

from _mcast_site.facts.host_multicast import KernelSetting
from _mcast_site.facts.hosts import CAPACITY_SETTINGS
from _mcast_site.facts.snooping import Family, Snooping
from ..base.output_format import ParseContext, define_format
from ..base.text import Line
from .links import bridge_label

_SETTING = re.compile(
    r"^(?:/proc/sys/)?(?P<key>(?:net|kernel|vm|fs|abi|debug|dev|user|sunrpc|crypto)[./][\w./@:-]+?)"
    r"(?: ?= ?|:)(?P<value>.*)$"
)
_OF_INTERFACE = re.compile(r"^net\.ipv[46]\.conf\.(?P<interface>.+)\.(?P<name>[a-z_0-9]+)$")
_RELEVANT_SETTINGS = frozenset({"rp_filter", "force_igmp_version", "force_mld_version", "mc_forwarding"})
_GLOBAL = frozenset(
    {"igmp_max_memberships", "bridge-nf-call-iptables", "bridge-nf-call-ip6tables", *CAPACITY_SETTINGS}
)


_BRIDGE = re.compile(
    r"^/sys/(?:class|devices/virtual)/net/(?P<name>[^/\s]+)/bridge/multicast_(?P<what>\w+):"
    r"(?P<value>\d{1,12})$"
)


def _bridges(context: ParseContext) -> None:
    """Parse the settings of Linux bridges from a listing of their sysfs files.

    Snooping is assumed to be enabled unless the listing shows that it is disabled.
    """
    bridges: dict[str, tuple[Line, dict[str, str]]] = {}
    for line in context.block.lines:
        if match := _BRIDGE.match(line.text):
            context.at(line)
            bridges.setdefault(match["name"], (line, {}))[1][match["what"]] = match["value"]
    for name, (line, values) in bridges.items():
        if not values.keys() & {"snooping", "querier"}:
            continue
        for family in Family:
            context.facts.append(
                Snooping(
                    where=bridge_label(context, name),
                    at=context.at(line),
                    family=family,
                    on=values.get("snooping", "1") != "0",
                    querier=values["querier"] != "0" if "querier" in values else None,
                    linux=True,
                )
            )


def _settings(context: ParseContext) -> None:
    for line in context.block.lines:
        match = _SETTING.match(line.text)
        if match is None:
            continue
        at = context.at(line)
        key = match["key"].replace("/", ".")
        of_interface = _OF_INTERFACE.match(key)
        interface, name = (
            of_interface.group("interface", "name") if of_interface else ("", key.rpartition(".")[2])
        )
        value = match["value"].strip()
        if interface in {"lo", "default"}:
            continue
        if name in (_RELEVANT_SETTINGS if of_interface else _GLOBAL) and value.isdigit():
            context.add(at, KernelSetting, name=name, value=int(value[:9]), interface=interface)


FORMATS = (
    define_format("sysctl", _SETTING.pattern, _settings),
    define_format("/sys/class/net/.../bridge", _BRIDGE.pattern, _bridges),
)
