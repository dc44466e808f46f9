"""Apply the collection and the diagnosis of support cases to the hosts of a lab."""

from collections.abc import Iterator, Sequence
from pathlib import Path

from _mcast.analysis.observations.host_checks import HostChecked
lazy from _mcast.analysis.explanation.lab_hosts.passages import Passage
from ..collect.namespace import list_namespace_state
from ..model.flows import Flow
lazy from ..diagnosis.passage import check_passage
lazy from ..ingest.load import load_site


class LabInspector:
    """The ``HostInspector`` of the front ends."""

    def list_state(self, host: str) -> str:
        """Return the state of the current network namespace as a terminal session without secrets."""
        return list_namespace_state(host)

    def diagnose(self, file: Path, passages: Sequence[Passage], at_s: float) -> Iterator[HostChecked]:
        """Evaluate a recorded state for each passage. A passage through unknown interfaces is omitted."""
        facts = load_site([file]).outputs().facts
        for passage in passages:
            stream = passage.stream
            flow = Flow(
                group=str(stream.group),
                port=stream.port if stream.is_udp else None,
                protocol="udp" if stream.is_udp else str(stream.protocol),
                ttl=stream.ttl,
                source=str(passage.sender.address_for(stream.group)),
            )
            # The host's commands may have moved an address to another interface, such as a bridge.
            incoming, outgoing = (
                str(host.address) if host else "" for host in (passage.incoming, passage.outgoing)
            )
            result = check_passage(facts, passage.host, flow, (incoming, outgoing), size=passage.size)
            if result is None:
                continue
            _, sender, came_in, goes_out = passage.key
            yield HostChecked(
                at_s=at_s,
                host=passage.host,
                stream=0 if passage.channel else stream.number,
                channel=passage.channel,
                sender=sender,
                incoming=came_in,
                outgoing=goes_out,
                checked=result.checked,
                fault=result.fault.kind,
                finding=result.fault.text,
                remedy=result.fault.remedy,
                is_certain=result.fault.is_certain,
                is_routed=result.is_routed,
                changes_ttl=result.changes_ttl,
            )
