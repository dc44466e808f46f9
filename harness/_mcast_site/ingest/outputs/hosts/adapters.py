"""Parsers for ``ethtool``, /proc/net/bonding, ``tc qdisc``, and the counter tables of interfaces.

The formats follow ethtool 6.1, iproute2 6.1, net-tools 2.10 and Linux 6.1.
"""

import re
from collections.abc import Iterator
from dataclasses import replace

from _mcast_site.facts.gaps import GapKind
from _mcast_site.facts.hosts import UNKNOWN_BOND_MODE, Bond, BondMember, InterfaceCounters, LinkMode, Queue
from _mcast_site.facts.observation import Place
from ..base.output_format import ParseContext, define_format, parse_int
from ..base.records import Record, child, number_of, text_of
from ..base.symptoms import is_alarming, is_prose
from ..base.text import Line
from .error_counters import error_kinds
from .links import LACP_DEFAULTED, counters_fact, is_distributing

_PAIR = re.compile(r"\s*(?P<key>[\w\[][^:]{0,80}):\s*(?P<value>.*)$")


def _pairs(context: ParseContext) -> Iterator[tuple[str, str]]:
    """Yield the names and values of ``name: value`` lines, and stop at the first unrelated line."""
    context.is_evaluated = True
    for line in context.block.lines:
        pair = _PAIR.match(line.text)
        if pair is None and line.text and not line.text.startswith((" ", "\t", "802.3ad info")):
            return
        if (
            pair is not None
            and line.text[0].isalpha()
            and (is_prose(line.text) or is_alarming(pair["value"]))
        ):
            continue
        context.at(line)
        if pair is not None:
            yield pair["key"], pair["value"]


def _named_in_command(context: ParseContext) -> str:
    """Return the interface named in an ``ethtool`` command or a /proc/net/bonding path, if any."""
    command = context.block.command.partition("|")[0].strip()
    return re.split(r"[ /]", command)[-1] if re.search(r"ethtool |/bonding/[\w.-]+$", command) else ""


_SETTINGS = r"^Settings for (\S+):$"
_LINK_MODE = re.compile(r"\b(\d{2,7})base")


def _settings(context: ParseContext) -> None:
    values = dict(_pairs(context))
    first = context.block.lines[0]
    detected = values.get("Link detected", "")
    context.add(
        first,
        LinkMode,
        interface=re.sub(_SETTINGS, r"\1", first.text),
        speed_mbit=parse_int(values.get("Speed", "").removesuffix("Mb/s")),
        half_duplex=values.get("Duplex") == "Half",
        detected=detected.startswith("yes") if detected else None,
        advertised_mbit=_highest_speed(context, "Advertised link modes"),
        partner_mbit=_highest_speed(context, "Link partner advertised link modes"),
    )


def _highest_speed(context: ParseContext, key: str) -> int | None:
    """Return the highest speed in a list of link modes, which can continue on the following lines."""
    speeds: list[int] = []
    current = ""
    for line in context.block.lines:
        if pair := _PAIR.match(line.text):
            current = pair["key"]
        if current == key:
            speeds += map(int, _LINK_MODE.findall(line.text))
    return max(speeds, default=None)


_COUNTER_NAME = re.compile(r"[\w. \[\]-]+")
_ERROR_COUNTER = re.compile(
    r"(?:port\.)?(?:[rt]x_)?(?:crc_errors?|fcs_err(?:or)?s?(?:_frames)?|align(?:ment)?_err(?:or)?s?"
    r"(?:_frames)?"
    r"|symbol_err(?:ors)?|frame_errors|missed(?:_errors)?|no_buffer_count|out_of_buffer|fifo_errors"
    r"|over_errors|carrier_errors|late_coll(?:isions?)?|abort_late_coll|errors)(?:_phy|\.nic)?"
)
"""Matches the counter names that common drivers use for frame errors and receive ring overruns."""
_EVENT_COUNTER = re.compile(r"link_down|tx_(?:hw_)?timeout(?:_count)?$|tx_hang")
_LOSS_COUNTER = re.compile(
    r"(?<![a-z])err|error|drop|discard|no_?buf|no_dma|out_of_buf|alloc\w*_fail|ring.full|OOB"
    r"|jabber|runt|(?:under|over)size|fragments|collision"
)
"""Matches any other name that suggests lost frames, because each driver has its own names."""
_NO_LOSS_COUNTER = re.compile(r"lane|corrected|pcs_symbol|xdp|filter|oversize_pkts_phy")
"""Matches the counters of corrected bit errors and of deliberate filtering."""


def _statistics(context: ParseContext) -> None:
    values = dict(_pairs(context))
    errors, discards, events = [], [], []
    for name in values:
        count = number_of(values, name)
        if not count or not _COUNTER_NAME.fullmatch(name):
            continue
        if _ERROR_COUNTER.fullmatch(name):
            errors.append((name, count))
        elif _EVENT_COUNTER.search(name):
            events.append((name, count))
        elif _LOSS_COUNTER.search(name) and not _NO_LOSS_COUNTER.search(name):
            discards.append((name, count))
    context.add(
        context.block.lines[0],
        InterfaceCounters,
        interface=_named_in_command(context) or "an interface",
        received=number_of(values, "rx_packets"),
        sent=number_of(values, "tx_packets"),
        errors=tuple(errors),
        error_kinds=error_kinds(errors),
        discards=tuple(discards),
        events=tuple(events),
    )


def _driver(context: ParseContext) -> None:
    """Recognise ``ethtool -i`` output. It produces no facts, because versions do not indicate a fault."""
    list(_pairs(context))


_BOND = r"^(?:Ethernet Channel Bonding Driver|Bonding Mode|Slave Interface): "
_BOND_MODES = {
    "802.3ad": "802.3ad",
    "active-backup": "active-backup",
    "round-robin": "balance-rr",
    "xor": "balance-xor",
    "broadcast": "broadcast",
    "transmit load balancing": "balance-tlb",
    "adaptive load balancing": "balance-alb",
}


def _bond_key(text: str) -> str:
    return text.partition(":")[0] if re.match(_BOND, text) and not text.startswith("Slave") else ""


def _bonding(context: ParseContext) -> None:
    bond: dict[str, str] = {}
    members: list[dict[str, str]] = []
    for key, value in _pairs(context):
        if key == "Slave Interface":
            members.append({})
        values = members[-1] if members else bond
        # The actor's values precede the partner's.
        values.setdefault(f"partner {key}" if "details partner lacp pdu" in values else key, value)
    if not members or not all("MII Status" in member for member in members):
        context.report_missing(
            context.block.lines[0], "the state of the bond's members", GapKind.NOT_UNDERSTOOD
        )
        members = [member for member in members if "MII Status" in member]
    described = bond.get("Bonding Mode", UNKNOWN_BOND_MODE)
    has_partner = {None: None, "00:00:00:00:00:00": False}.get(bond.get("Partner Mac Address"), True)
    context.add(
        context.block.lines[0],
        Bond,
        interface=_named_in_command(context) or "the bond",
        mode=next((mode for word, mode in _BOND_MODES.items() if word in described), described),
        members=tuple(_bond_member(member, has_partner=has_partner) for member in members),
        aggregator=number_of(bond, "Aggregator ID"),
        is_up=bond["MII Status"] == "up" if "MII Status" in bond else None,
    )
    if bond.get("MII Polling Interval (ms)") == "0" and not number_of(bond, "ARP Polling Interval (ms)"):
        context.report(
            context.block.lines[0], "the links of a bond without link monitoring", GapKind.NOT_CHECKED
        )


def _bond_member(values: Record, *, has_partner: bool | None) -> BondMember:
    state = number_of(values, "port state")
    distributes = is_distributing(state, number_of(values, "partner port state"))
    if distributes is None and "churned" in map(values.get, ("Actor Churn State", "Partner Churn State")):
        distributes = False
    return BondMember(
        name=text_of(values, "Slave Interface"),
        is_up=values.get("MII Status") == "up",
        aggregator=number_of(values, "Aggregator ID"),
        has_partner=has_partner if state is None else not state & LACP_DEFAULTED,
        is_distributing=distributes,
        failures=number_of(values, "Link Failure Count"),
        speed_mbit=parse_int(text_of(values, "Speed").removesuffix(" Mbps")),
        half_duplex=values.get("Duplex") == "half",
    )


_QDISC = re.compile(r"^qdisc (?P<kind>\w+) [0-9a-f]+: (?:dev (?P<dev>\S+) )?(?P<root>root)?")
_SENT = re.compile(r"\s*Sent \d+ bytes (?P<packets>\d+) pkts? \(dropped (?P<drops>\d+),")
_NETEM_DELAY = re.compile(r"\bdelay (\d{1,9}(?:\.\d{1,9})?)(s|ms|us)\b")
_NETEM_LOSS = re.compile(r"\b(?:loss|corrupt) (\d{1,3}(?:\.\d{1,9})?)%")
_UNITS_S = {"s": 1.0, "ms": 1e-3, "us": 1e-6}


def _qdisc_text(context: ParseContext) -> None:
    entries: list[tuple[dict[str, object], Place]] = []
    named = re.search(r"\bdev (\S+)", context.block.command)
    for line in context.block.lines:
        if match := _QDISC.match(line.text):
            entry = {
                **match.groupdict(),
                "dev": match["dev"] or (named and named[1]),
                "options": _netem(line),
            }
            entries.append((dict(entry), context.at(line)))
        elif entries and line.text.startswith(" "):
            context.at(line)
            entries[-1][0].update(sent.groupdict() if (sent := _SENT.match(line.text)) else {})
    for record, at in entries:
        add_queue(context, record, at)


def _netem(line: Line) -> Record:
    delay, loss = _NETEM_DELAY.search(line.text), _NETEM_LOSS.search(line.text)
    return {
        "delay": {"delay": float(delay[1]) * _UNITS_S[delay[2]] if delay else 0},
        "loss-random": {"loss": float(loss[1]) / 100 if loss else 0},
    }


def add_queue(context: ParseContext, entry: Record, at: Place) -> None:
    """Add a qdisc. Child qdiscs other than netem are omitted, as the root includes their counters."""
    context.is_evaluated = True
    kind = text_of(entry, "kind")
    if kind == "noqueue" or not (entry.get("root") or kind in {"netem", "ingress", "clsact"}):
        return
    queue = Queue(
        where=context.block.host,
        at=at,
        interface=text_of(entry, "dev"),
        kind=kind,
        packets=number_of(entry, "packets") or 0,
        drops=number_of(entry, "drops") or 0,
    )
    if kind == "netem":
        loss = _option(entry, "loss-random", "loss") or _option(entry, "corrupt", "corrupt")
        queue = replace(queue, loss=loss, delay_s=_option(entry, "delay", "delay"))
    context.facts.append(queue)


def _option(entry: Record, group: str, key: str) -> float:
    value = child(entry, "options", group).get(key)
    return float(value) if isinstance(value, int | float) and 0 <= value < 1e6 else 0.0


_DEVICES = r"^Inter-\| +Receive|^ ?face \|bytes|^Kernel Interface table$|^Iface +MTU +(?:Met +)?RX-OK "
_DEVICE = re.compile(r"\s*(?P<name>[\w.@-]+)(?:(?P<proc>:)\s*|\s+)(?P<counts>\d[\d ]+)(?:[A-Za-z]+)?$")
_NETSTAT_COLUMNS = ("packets", "errors", "dropped", "fifo_errors")
_PROC_RX_COLUMNS = ("bytes", *_NETSTAT_COLUMNS, "frame_errors")
_PROC_TX_COLUMNS = ("bytes", *_NETSTAT_COLUMNS, "collisions", "carrier_errors")


def _device_table(context: ParseContext) -> None:
    """Parse /proc/net/dev, which has 8 columns for each direction, or ``netstat -i``, which has 4."""
    context.is_evaluated = True
    for line in context.block.lines:
        if re.match(_DEVICES, line.text):
            context.at(line)
        elif match := _DEVICE.match(line.text):
            width = 8 if match["proc"] else 4
            rx, tx = (_PROC_RX_COLUMNS, _PROC_TX_COLUMNS) if match["proc"] else (_NETSTAT_COLUMNS,) * 2
            counts = match["counts"].split()[-2 * width :]
            stats = {
                "rx": dict(zip(rx, counts, strict=False)),
                "tx": dict(zip(tx, counts[width:], strict=False)),
            }
            context.facts.append(counters_fact(context.block.host, context.at(line), match["name"], stats))


FORMATS = (
    define_format("ethtool", _SETTINGS, _settings, repeats=True),
    define_format("ethtool -S", r"^NIC statistics:$", _statistics, repeats=True),
    define_format("ethtool -i", r"^driver: [\w-]+$", _driver),
    define_format("/proc/net/bonding", _BOND, _bonding, once=_bond_key, repeats=True),
    define_format("tc qdisc", _QDISC.pattern, _qdisc_text),
    define_format("/proc/net/dev, netstat -i", _DEVICES, _device_table),
)
