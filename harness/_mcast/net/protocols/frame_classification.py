"""Classify the frames that a snooping switch receives, and cache the results because the same frames recur.

Each frame is classified either as a report that can only refresh a membership, or as a frame that needs full
processing. Results are keyed by the frame's bytes and remain valid until the switch configuration changes.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from ..wire import membership
from ..wire.membership import EXCLUDE_RECORDS, Address
from .deadlines import Timer
from .header_checks import passes_header_checks
from .learning import MemberLearning
from .membership import CachedEntry, Entry
from .snooping_config import RelayTo, SnoopingConfig

_CACHE_SIZE = 1 << 17


Renewal = tuple[Timer[Entry], float]
"""A membership timer that a report restarts, and the interval, in seconds, to which the timer is set."""


@dataclass(slots=True, eq=False)
class FrameClassification:
    """The cached result of checking whether a frame received by a snooping switch only refreshes a
    membership.

    The result applies to one ingress ``port`` and one snooping configuration. ``entry`` is the group
    membership that the frame refreshes, or None if the frame may have other effects. The frame is forwarded
    to the ports in ``onward``, which is ``ports`` without the ingress port. Equivalent frames share one
    instance, including the most recently computed timer restart (``renewal``). ``has_records`` is true for an
    IGMPv3 or MLDv2 report, to which report suppression does not apply.
    """

    config: SnoopingConfig
    port: str
    entry: CachedEntry | None = None
    to: RelayTo = RelayTo.ROUTER_PORTS
    ports: Sequence[str] = ()
    onward: Sequence[str] = ()
    renewal: Renewal | None = None
    has_records: bool = False


class FrameClassifier:
    """Determines whether each frame that a snooping switch receives only refreshes a membership.

    The latest result for each frame is cached.
    """

    def __init__(self, learning: MemberLearning) -> None:
        self._learning = learning
        self._by_frame: dict[bytes, FrameClassification] = {}
        self._by_entry: dict[tuple[str, Address | None, RelayTo, bool], FrameClassification] = {}

    def classify(self, port: str, frame: bytes, config: SnoopingConfig) -> FrameClassification:
        """Determine whether a frame received on ``port`` only refreshes a membership under the given snooping
        configuration.
        """
        meaning = self._by_frame.get(frame)
        if meaning is not None and meaning.port == port and meaning.config is config:
            return meaning
        if len(self._by_frame) >= _CACHE_SIZE:
            self._by_frame.clear()
            self._by_entry.clear()
        meaning = self._by_frame[frame] = self._read(port, frame, config)
        return meaning

    def _read(self, port: str, frame: bytes, config: SnoopingConfig) -> FrameClassification:
        read = config.dialect.parse_valid(frame)
        if read is None or not passes_header_checks(config, read) or config.rejects(read.message, port):
            return self._shared(config, port)
        if not config.recognises(router_alert=read.router_alert) or not config.understands(read.message):
            return self._shared(config, port)
        match read.message:
            case membership.Report(version=version) as report:
                only_joins = self._learning.only_joins(report.group, version)
                group, to = report.group, config.relay_reports_to
            case membership.RecordReport(records=(record,)):
                joins = record.type in EXCLUDE_RECORDS and not record.sources
                only_joins = joins and self._learning.only_joins(record.group, None)
                group, to = record.group, config.relay_records_to
            case _:
                return self._shared(config, port)
        if not only_joins:
            return self._shared(config, port)
        has_records = isinstance(read.message, membership.RecordReport)
        return self._shared(config, port, group, to, has_records=has_records)

    def _shared(
        self,
        config: SnoopingConfig,
        port: str,
        group: Address | None = None,
        to: RelayTo = RelayTo.ROUTER_PORTS,
        *,
        has_records: bool = False,
    ) -> FrameClassification:
        key = (port, group, to, has_records)
        found = self._by_entry.get(key)
        if found is None or found.config is not config:
            entry = None if group is None else CachedEntry((group, port))
            found = self._by_entry[key] = FrameClassification(
                config, port, entry, to, has_records=has_records
            )
        return found
