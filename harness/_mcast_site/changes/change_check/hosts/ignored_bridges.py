"""Report the VLAN-aware bridges that ifupdown2 ignores after a change."""

from collections.abc import Iterable, Iterator

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.ingest.bridge_limit import IFUPDOWN2_CONF, ignored_bridges
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.load import Site
from ..line_diff import EndangeredNeed, FaultyLine, Unverified
from ..needs_check import NeedsCheck
from ..pairing import DevicePair

_LIMIT = "it supports one VLAN-aware bridge unless multiple_vlan_aware_bridge_support is 1"


def ignored_bridge_findings(
    hosts: Iterable[DevicePair], old: Site, new: Site, needs: NeedsCheck | None
) -> Iterator[Unverified | Assumption]:
    """Yield a finding for each bridge that is newly ignored or newly used, or else an assumption."""
    for pair in hosts:
        earlier = {bridge.name for bridge in ignored_bridges(old, pair.old)}
        for name, file, line, is_certain in ignored_bridges(new, pair.new):
            if is_certain and name not in earlier:
                yield FaultyLine(file=file, line=line, reason=f"ifupdown2 ignores {name}, because {_LIMIT}")
                continue
            reason = f"ifupdown2 may ignore {name}, because {_LIMIT}"
            if name not in earlier or (needs is not None and _is_newly_used(name, pair, needs)):
                remedy = f"set this option in {IFUPDOWN2_CONF}, and add that file to both versions"
                yield EndangeredNeed(file=file, line=line, reason=reason, remedy=remedy, needs_input=True)
            else:
                yield AssumptionCode.LINE_NOT_PARSED.assumption(file=file, line=line, reason=reason)


def _is_newly_used(bridge: str, pair: DevicePair, needs: NeedsCheck) -> bool:
    return _carries_need(bridge, pair.new, needs.after) and not _carries_need(bridge, pair.old, needs.before)


def _carries_need(bridge: str, configuration: Configuration, assessment: Assessment) -> bool:
    for host in assessment.state.hosts.values():
        if host.configuration is None or host.configuration.coverage.source != configuration.coverage.source:
            continue
        for address in host.addresses:
            is_on_bridge = any(bridge in path.layers for path in host.exits[address.interface])
            if is_on_bridge and assessment.uses(address.value.ip):
                return True
    return False
