"""Explanations for IGMP and MLD messages whose version is newer than a switch supports.

The switch forwards such messages like any message of unknown type (RFC 4541 section 2.1.1 (3)). It does not
learn members from such reports, or router ports from such queries.
"""

from collections.abc import Iterator

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.snooping_config import SnoopingConfig
from . import rules
from .reasons import Evidence, root_cause
from .subject import TracedDatagram


def trace_unsupported_reports(case: TracedDatagram, switch: str, port: str) -> Iterator[Evidence]:
    """Explain why a switch cannot parse the membership reports received on a port.

    Yield nothing if the switch supports the version of the reports.
    """
    config, reports = case.behaviour(switch), case.messages_at(switch, port, "report")
    if config is None or not reports or not (spoken := _too_new(config, reports[-1].what)):
        return
    older, place = _named(config, config.newest_version), case.towards(switch, port)
    yield root_cause(
        f"{switch} supports versions up to {older}, so it forwards the {spoken} reports from port {place} "
        "without learning from them",
        _rule(case, switch, config),
    )
    queries = case.queries(switch)
    if not queries:
        yield root_cause(
            f"hosts fall back to {older} only after an {older} query, and {switch} has seen no query"
        )
        return
    last = queries[-1]
    device = switch if last.sent else case.network.device_with(last.source)
    if device and (unsupported := describe_unsupported_queries(case, switch, device)):
        yield root_cause(f"{unsupported}, and hosts answer in the same version")


def describe_unsupported_queries(case: TracedDatagram, switch: str, device: str) -> str:
    """Describe the protocol version of a device's queries if the switch does not support that version.

    Return an empty string if the version is supported.
    """
    config = case.behaviour(switch)
    querier = case.querier_of(device)
    if config is None or querier is None or querier.version <= config.newest_version:
        return ""
    return f"{device} sends {_named(config, querier.version)} queries"


def _too_new(config: SnoopingConfig, report_kind: str) -> str:
    """Return the version of a recorded report, such as ``IGMPv3``, if the switch does not support that
    version.

    Return an empty string if the version is supported.
    """
    version = int(report_kind.removeprefix("report v"))
    return _named(config, version) if version > config.newest_version else ""


def _named(config: SnoopingConfig, version: int) -> str:
    return f"{config.dialect.name}v{version}"


def _rule(case: TracedDatagram, switch: str, config: SnoopingConfig) -> str:
    section = rules.UNKNOWN_MESSAGES[case.protocol]
    if config.dialect is Dialect.MLD:
        return section
    return f"{section}; {rules.setting(case.network.switches[switch], config, 'newest_version')}"
