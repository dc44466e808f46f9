"""Parsers for the state of a running corosync: its settings, link statistics, quorum device and version.

The formats follow corosync 2.4 to 3.1 and corosync-qdevice 3.0.
"""

import re
from collections.abc import Mapping

from _mcast_site.facts.hosts import CorosyncUnreachable, KnetLink, QuorumDevice, TotemCounters
from _mcast_site.facts.observation import Place
from _mcast_site.facts.traffic import CorosyncVersion
from ..base.output_format import ParseContext, define_format
from ..base.records import number_of

_MICROSECOND_S = 1e-6


_STATISTIC = re.compile(r"^stats\.(?P<key>[\w.-]+) \(\w+\) = (?P<value>.*)$")
_OF_LINK = re.compile(r"knet\.node(?P<peer>\d+)\.link(?P<link>\d)\.(?P<name>\w+)")
_OF_RING = re.compile(
    r"^(?:stats|runtime\.totem\.pg\.mrp)\.srp\.(?P<name>\w+) ?(?:\(\w+\) )?= ?(?P<value>.*)$"
)
_PAUSE = re.compile(r"^stats\.schedmiss\.\d+\.delay ")
_RING_EVENTS = (
    *(f"{state}_token_lost" for state in ("operational", "gather", "commit", "recovery")),
    "consensus_timeouts",
)
_RING_ALARMS = ("continuous_gather", "continuous_sendmsg_failures", "firewall_enabled_or_nic_failure")


def _statistics(context: ParseContext) -> None:
    """Parse ``corosync-cmapctl -m stats``. The output includes a loopback link to the node itself."""
    links: dict[tuple[str, str], tuple[dict[str, str], Place]] = {}
    context.is_evaluated = True
    for line in context.block.lines:
        if match := _STATISTIC.match(line.text):
            at = context.at(line)
            if key := _OF_LINK.fullmatch(match["key"]):
                links.setdefault((key["peer"], key["link"]), ({}, at))[0][key["name"]] = match["value"]
    for (peer, link), (values, at) in links.items():
        if values.get("enabled") != "0" and values.get("tx_ping_packets") != "0":
            context.facts.append(_link(values, where=context.block.host, at=at, peer=peer, link=link))
    add_totem_counters(context)


def add_totem_counters(context: ParseContext) -> None:
    """Add the statistics of the ring, which corosync 2 lists among its other keys."""
    rows = [(match, line) for line in context.block.lines if (match := _OF_RING.match(line.text))]
    pauses = [line for line in context.block.lines if _PAUSE.match(line.text)]
    if not rows and not pauses:
        return
    values = {match["name"]: match["value"] for match, _ in rows}

    def positive(names: tuple[str, ...]) -> tuple[tuple[str, int], ...]:
        return tuple((name, count) for name in names if (count := number_of(values, name)))

    sent, received = number_of(values, "mcast_tx"), number_of(values, "mcast_rx")
    context.add(
        rows[0][1] if rows else pauses[0],
        TotemCounters,
        messages=None if sent is None and received is None else (sent or 0) + (received or 0),
        retransmits=number_of(values, "mcast_retx") or 0,
        events=positive(_RING_EVENTS),
        alarms=positive(_RING_ALARMS),
        pauses=len({line.text.split()[0] for line in pauses}),
    )


def _link(values: Mapping[str, str], *, where: str, at: Place, peer: str, link: str) -> KnetLink:
    mean, highest = number_of(values, "latency_ave"), number_of(values, "latency_max")
    return KnetLink(
        where=where,
        at=at,
        peer=peer,
        link=link,
        connected=values["connected"] != "0" if "connected" in values else None,
        mtu=number_of(values, "mtu"),
        mean_latency_s=None if mean is None else mean * _MICROSECOND_S,
        max_latency_s=None if highest is None else highest * _MICROSECOND_S,
        pings_sent=number_of(values, "tx_ping_packets"),
        pings_received=number_of(values, "rx_ping_packets"),
        pongs_received=number_of(values, "rx_pong_packets"),
        mtu_probes=number_of(values, "tx_pmtu_packets"),
        times_up=number_of(values, "up_count"),
        times_down=number_of(values, "down_count"),
        packets_sent=number_of(values, "tx_total_packets"),
        send_errors=number_of(values, "tx_total_errors") or number_of(values, "tx_data_errors"),
    )


_DEVICE_TITLE = r"^Qdevice(?:-net)? information$"
_DEVICE = rf"{_DEVICE_TITLE}|^QNetd host: +\S+$|^State: +(?:Connected|Connect failed)$"
_DEVICE_PAIR = re.compile(r"(?P<key>[A-Z][\w -]{1,40}):\s*(?P<value>.*)$")
_DEVICE_REST = re.compile(r"-+$|\s*\d+\s+Node ID = ")


def _device(context: ParseContext) -> None:
    """Parse ``corosync-qdevice-tool -s``. The output shows the quorum device's vote only with ``-v``."""
    values: dict[str, str] = {}
    context.is_evaluated = True
    for line in context.block.lines:
        if pair := _DEVICE_PAIR.match(line.text):
            values[pair["key"]] = pair["value"]
        elif not re.match(_DEVICE_TITLE, line.text) and not _DEVICE_REST.match(line.text):
            continue
        context.at(line)
        if pair and pair["key"] == "Heuristics result" and pair["value"].startswith("Fail"):
            context.report(line, "the heuristics of the quorum device fail on this node")
    if "State" in values:
        timer = values.get("Poll timer running")
        context.add(
            context.block.lines[0],
            QuorumDevice,
            is_running=True,
            is_connected=values["State"] == "Connected",
            votes=None if timer is None else "(cast vote)" in timer,
            server=server if re.fullmatch(r"[\w.:\[\]-]+", server := values.get("QNetd host", "")) else "",
        )


_UNREACHABLE = re.compile(
    r"^(?:Could not initialize corosync (?:configuration|cmap) API error (?P<code>\w+)"
    r"|Failed to initialize the cmap API\. Error (?P<name>\w+)"
    r"|Cannot initiali[sz]e (?:CMAP|QUORUM|CFG|VOTEQUORUM) service"
    r"|corosync-qdevice-tool: Can't connect to QDevice socket \(is QDevice running\?\): (?P<device>.+))$"
)
_IS_DENIED = {"2": False, "CS_ERR_LIBRARY": False, "11": True, "CS_ERR_ACCESS": True}
_TRY_AGAIN = frozenset({"6", "CS_ERR_TRY_AGAIN"})


def _unreachable(context: ParseContext) -> None:
    for line in context.block.lines:
        match = _UNREACHABLE.match(line.text)
        if match is None or match["device"] == "Permission denied":
            continue
        at = context.at(line)
        context.is_evaluated = True
        if match["device"]:
            context.add(at, QuorumDevice, is_running=False, votes=False)
        else:
            error = match["code"] or match["name"] or ""
            is_denied, is_busy = _IS_DENIED.get(error), error in _TRY_AGAIN
            context.add(at, CorosyncUnreachable, is_denied=is_denied, is_busy=is_busy)


_VERSION = re.compile(r"^Corosync Cluster Engine, version '(?P<release>(?P<major>\d{1,2})(?:\.\d{1,3}){1,2})")
_VERSION_REST = re.compile(r"Copyright \(c\)|Built-in features:|Available \w+ models:")


def parse_corosync_release(output: str) -> str:
    """Return the version in the output of ``corosync -v``, or an empty string."""
    match = _VERSION.match(output)
    return match["release"] if match else ""


def _version(context: ParseContext) -> None:
    for line in context.block.lines:
        if match := _VERSION.match(line.text):
            context.add(line, CorosyncVersion, major=int(match["major"]), release=match["release"])
        elif _VERSION_REST.match(line.text):
            context.at(line)


FORMATS = (
    define_format("corosync-cmapctl -m stats", _STATISTIC.pattern, _statistics),
    define_format(
        "corosync-qdevice-tool",
        _DEVICE,
        _device,
        each=True,
        keeps=r"Ring ID:|Quorate:|Expected votes:",
        signature=r"(?i:q(?:device|netd))|^State: +Connect failed$"
        r"|^(?:TLS active|Poll timer running|Echo reply):",
    ),
    define_format("error of a corosync tool", _UNREACHABLE.pattern, _unreachable),
    define_format("corosync -v", _VERSION.pattern, _version),
)
