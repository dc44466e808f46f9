"""Find a pass that needs per-VLAN snooping on a Linux bridge whose entry omits ``vlan_snooping``.

Such a bridge snoops per VLAN in a run, but ``mcast_vlan_snooping`` is off by default in the kernel.
"""

from collections.abc import Iterator

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.scenario import source
from _mcast.scenario.profiles import DataPlane
from _mcast.verdict.counterexamples import as_counterexample
from .variations import Path, Variations

_REASON = (
    "{} snoops per VLAN because its entry omits the key, but the scenario fails with the kernel's default, "
    '"vlan_snooping: off"; specify the setting of your bridge'
)


def find_failing_vlan_snooping(variations: Variations) -> Iterator[Assumption]:
    """Yield a counterexample for each omitted key if the kernel's default fails. Raises KeyboardInterrupt."""
    paths = list(_omitted_keys(variations))
    if not paths or not (command := variations.failing_command(dict.fromkeys(paths, "off"))):
        return
    for path in paths:
        where = variations.variant.where(path[:-1], key=True)
        finding = AssumptionCode.SCENARIO_WARNING.assumption(
            file=str(where.file), line=where.line, reason=_REASON.format(path[-2]), key=".".join(path)
        )
        yield as_counterexample(finding, reproduce=command)


def _omitted_keys(variations: Variations) -> Iterator[Path]:
    """Yield the path of each omitted key, unless a setting for a single VLAN implies that it is on."""
    profiles = set()
    for switch in variations.plan.switches:
        if switch.platform is DataPlane.LINUX_BRIDGE and switch.vlan is not None and not switch.querier_group:
            profiles.add(switch.profile)
    if not profiles:
        return
    network, off = variations.variant.scenario.network, source.parse("off", variations.variant.file)
    for section, entries in (("switches", network.switches), ("bridges", network.bridges)):
        for name, entry in entries.items():
            if entry.vlan_snooping is not None or entry.profile not in profiles:
                continue
            path = ("network", section, name, "vlan_snooping")
            if variations.plan_with({path: off}) not in (None, variations.plan):
                yield path
