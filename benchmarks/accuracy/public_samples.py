"""Run the device output in the tests of other projects through the readers of ``mcast read``.

python -m benchmarks.accuracy.public_samples FOLDER... [--part development|held-out] [--other-platforms]
    [--switch-evidence] [--verbose]

Each folder is a checkout of CiscoTestAutomation/genieparser, networktocode/ntc-templates, or
napalm-automation/napalm or napalm-logs. Nothing is downloaded.

Every sample is read twice, bare and below its command line. A fact counts as invented if
``EXPECTED_FACTS`` does not list it for the sample's command. The exit code is 1 if a fact was invented or a
reader crashed.

The table of expected facts is model-labelled. The samples of genieparser 366d83b and ntc-templates d0bc5a4
were used for tuning.

``--switch-evidence`` selects the logs, port states, counters and clocks of IOS, NX-OS, EOS and Junos. The
parts are then halves, by file.
"""

import argparse
import re
import sys
from collections import Counter
from collections.abc import Iterator, Sequence
from datetime import UTC, datetime
from pathlib import Path

from _mcast_site.facts.observation import Fact
from _mcast_site.ingest.outputs.base.parsed_output import ParsedOutput
from _mcast_site.ingest.outputs.read import read
from benchmarks.accuracy.sample_corpora import PROMPTS, SYSLOG, Sample, load_samples

_SNOOPING = {"Snooping", "QuerierSeen", "NoQuerier", "RouterPorts", "Members", "GroupReported", "GroupJoined"}
_PORTS = {"PortTable", "DescribedPorts", "PortProblem", "TrunkLacks"}
_HOST = {
    "Interface",
    "InterfaceMtu",
    "HostAddress",
    "LinkMode",
    "RouteTable",
    "Neighbour",
    "InterfaceCounters",
}
_CONFIGURATION = (
    r"\b(?:running|derived|startup|current|archive)[ -]config|^show (?:run|configuration)\b|\bexport\b"
)
_NEIGHBOURS = r"\b(?:lldp|cdp|isdp) (?:nei|entry|remote|info remote)|^ip neighbor print"
_LAGS = r"channel (?:\S+ )?(?:summary|auto)|link-aggregation verbose|\beth-trunk\b|\blacp interfaces\b"
_INTERFACES = r"^show int\w*(?: \S*\d\S*)?(?: (?:extensive|detail|statistics))?$"
_PORT_STATES = rf"{_INTERFACES}|^show int\w* (?:\S+ )?(?:status|terse)\b"
_PORT_COUNTERS = rf"{_INTERFACES}|^show int\w* (?:\S+ )?counters errors"
_LOGS = rf"^show (?:logging(?: logfile| \|.*)?$|log )|^{SYSLOG}$"
_UPTIME = r"^show (?:version|system uptime)$"
_SWITCH_EVIDENCE = "|".join((_PORT_STATES, _PORT_COUNTERS, _LOGS, _UPTIME, r"^show clock"))
_EVIDENCE_PLATFORMS = re.compile(r"(?:cisco_|arista_|juniper_)?(?:ios|iosxe|nxos|nxos_ssh|eos|junos)")
EXPECTED_FACTS = {
    r"^show int": {"PortStatus", "PortCounters"},
    rf"^show log|^{SYSLOG}$": {"SwitchLog"},
    r"^show (?:clock|version|system uptime)": {"SwitchClock", "SwitchUptime"},
    r"\b(?:igmp|mld)\b": _SNOOPING,
    _NEIGHBOURS: {"LldpNeighbour"},
    _LAGS: {"ActiveLag", "PortProblem"},
    _CONFIGURATION: _PORTS | {"Snooping"},
    r"^(?:ifconfig|route|arp|netstat|ip (?:link|address|route) show)\b": _HOST,
    r"^pveversion": {"CorosyncVersion"},
}
"""The types of fact that the output of each command can contain. This table is model-labelled."""
_PARTIAL_CONFIGURATION = re.compile(rf"(?:{_CONFIGURATION}).* (?:interface|vlan|\|)")
_MULTICAST_GROUP = re.compile(r"2(?:2[4-9]|3\d)(?:\.\d+){3}|ff[0-9a-f]{2}:[0-9a-f:]*:[0-9a-f]*")

FACTS, NOTHING, CLAIMED = "facts read", "nothing read", "unrelated output claimed, no facts"
INVENTED, CRASHED = "facts invented", "crashed"
Values = set[tuple[str, ...]]


def classify(sample: Sample, parsed: ParsedOutput) -> str:
    """Return the row of the result table in which a parsed sample is counted."""
    expected: set[str] = set()
    for pattern, names in EXPECTED_FACTS.items():
        if re.search(pattern, sample.command):
            expected |= names
    if _PARTIAL_CONFIGURATION.search(sample.command) and not re.search("igmp|pim|multicast", sample.text):
        expected.discard("Snooping")  # the snooping settings are in a part that was not printed
    if re.search(r"%[A-Z][\w-]+-[0-7]-\w+:", sample.text):
        expected.add("SwitchLog")  # a terminal prints log messages between the lines of any output
    if any(type(fact).__name__ not in expected for fact in parsed.facts):
        return INVENTED
    if parsed.facts:
        return FACTS
    return CLAIMED if parsed.sections and not expected else NOTHING


def _fields(reference: object, path: tuple[str, ...] = ()) -> Iterator[tuple[tuple[str, ...], dict]]:
    """Yield every mapping in a parsed result, with the keys that lead to it."""
    if isinstance(reference, dict):
        yield path, reference
        for key, value in reference.items():
            yield from _fields(value, (*path, str(key)))
    elif isinstance(reference, list):
        for value in reference:
            yield from _fields(value, path)


def _number(port: object) -> str:
    """Return the number of a port, because the projects expand abbreviations such as Gi and Po."""
    return "/".join(re.findall(r"\d+", str(port)))


def _named(facts: Sequence[Fact], name: str) -> list:
    return [fact for fact in facts if type(fact).__name__ == name]


def neighbour_ports(facts: Sequence[Fact], reference: object) -> tuple[Values, Values]:
    """Return the local ports that have a neighbour, according to the facts and to the reference."""
    theirs: Values = set()
    for path, fields in _fields(reference):
        if fields.get("local_interface"):
            theirs.add((_number(fields["local_interface"]),))
        elif fields.keys() & {"port_id", "port"} and path[-2:-1] in {("interfaces",), ("interface",)}:
            theirs.add((_number(path[-1]),))
    return {(_number(fact.interface),) for fact in _named(facts, "LldpNeighbour")}, theirs


def groups(facts: Sequence[Fact], reference: object) -> tuple[Values, Values]:
    """Return the multicast groups in a group table, according to the facts and to the reference."""
    theirs = {(group,) for group in _MULTICAST_GROUP.findall(str(reference).lower())}
    ours = (*_named(facts, "Members"), *_named(facts, "GroupJoined"), *_named(facts, "GroupReported"))
    return {(fact.group.lower(),) for fact in ours}, theirs


def queriers(facts: Sequence[Fact], reference: object) -> tuple[Values, Values]:
    """Return the addresses of the queriers, according to the facts and to the reference."""
    theirs: Values = set()
    for path, fields in _fields(reference):
        keys = ["querier", "active_querier", "querier_address", "igmp_querying_router"]
        if fields.keys() >= {"igmp_version", "port"} or "querier" in "".join(path[-1:]):
            keys += ["ip_address", "address"]
        values = [fields.get(key) for key in keys]
        if path[-1:] == ("ipv6_address",):
            values += fields
        addresses = (str(value).lower().partition("/")[0] for value in values)
        theirs.update((address,) for address in addresses if re.search(r"[1-9a-f]\w*[.:]", address))
    return {(fact.address.lower(),) for fact in _named(facts, "QuerierSeen")}, theirs


def bundled_members(facts: Sequence[Fact], reference: object) -> tuple[Values, Values]:
    """Return the bundled members of all LAGs, according to the facts and to the reference."""
    theirs: Values = set()
    for path, fields in _fields(reference):
        states = list(
            zip(fields.get("member_interface", ()), fields.get("member_interface_status", ()), strict=False)
        )
        if path[-2:-1] == ("members",):
            states.append((path[-1], fields.get("flags", "")))
        for name_key, state_key in (("interface", "status"), ("name", "lacp-mux-state")):
            if state_key in fields:
                states.append((fields.get(name_key), fields[state_key]))
        is_bundled = re.compile(r"P(?!ort)|bndl|Up|Selected|Collecting distributing").match
        theirs.update((_number(name),) for name, state in states if is_bundled(str(state)))
    return {(_number(member),) for fact in _named(facts, "ActiveLag") for member in fact.members}, theirs


def _port(name: object) -> str:
    """Return the type and the number of a port, in a form that does not depend on abbreviations."""
    return f"{str(name)[:2].lower()}{_number(name)}"


def _ports(reference: object) -> Iterator[tuple[str, dict]]:
    """Yield the ports in a parsed result, with their fields. The logical units of Junos are omitted."""
    for path, fields in _fields(reference):
        names = [fields.get(key) for key in ("port", "interface", "name")]
        if path[-1:] != ("physical-interface",):
            names[-1] = None  # elsewhere, the name is the description
        name = next((name for name in (*names, *path[-1:]) if isinstance(name, str) and name), "")
        if re.fullmatch(r"[A-Za-z][A-Za-z-]*(?:\d[\d/.:]*)?", name) and not re.match(r"[a-z].*\.\d+$", name):
            yield _port(name), fields


def port_states(facts: Sequence[Fact], reference: object) -> tuple[Values, Values]:
    """Return whether each port is up, according to the facts and to the reference."""
    keys = ("is_up", "protocol_status", "line_protocol", "link_status", "oper_status", "oper-status")
    theirs: Values = set()
    for port, fields in _ports(reference):
        states = [str(fields[key]) for key in (*keys, "link_state", "status") if fields.get(key, "") != ""]
        if states:
            theirs.add((port, str(bool(re.match(r"(?i)up|connected|true", states[0])))))
    ours = {(_port(fact.port), str(fact.state.value == "up")) for fact in _named(facts, "PortStatus")}
    return (ours if theirs else set()), theirs


_COUNTER_KEYS = {
    "received": ("input_packets", "in_pkts", "input-packets"),
    "sent": ("output_packets", "out_pkts", "output-packets"),
    "input_errors": ("input_errors", "in_errors", "rx_errors", "rcv_err", "input-errors"),
    "crc_errors": ("crc", "in_crc_errors", "fcs_err", "input-crc-errors"),
    "output_drops": (
        "queue_output_drops",
        "output_discards",
        "total_output_drop",
        "out_discard",
        "out_discards",
        "output-drops",
    ),
}
_COUNTER_GROUPS = (
    "counters",
    "queues",
    "traffic-statistics",
    "input-error-list",
    "output-error-list",
    "ethernet-mac-statistics",
)


def port_counters(facts: Sequence[Fact], reference: object) -> tuple[Values, Values]:
    """Return the counters that the reference has for each port, according to the facts and to it."""
    theirs: Values = set()
    for port, fields in _ports(reference):
        values = dict(fields)
        for group in _COUNTER_GROUPS:
            values |= fields[group] if isinstance(fields.get(group), dict) else {}
        for name, keys in _COUNTER_KEYS.items():
            theirs.update((port, name, str(values[key])) for key in keys if str(values.get(key)).isdecimal())
    ours: Values = set()
    listed = {value[:2] for value in theirs}
    for fact in _named(facts, "PortCounters"):
        for name in _COUNTER_KEYS:
            if (_port(fact.port), name) in listed and getattr(fact, name) is not None:
                ours.add((_port(fact.port), name, str(getattr(fact, name))))
    return ours, {value for value in theirs if re.search(r"\d", value[0])}


def port_events(facts: Sequence[Fact], reference: object) -> tuple[Values, Values]:
    """Return the host, time of day and direction of a port's event, according to both sides."""
    assert isinstance(reference, dict)
    theirs: Values = set()
    if re.fullmatch(r"INTERFACE_(?:UP|DOWN)|.*BPDU.*", reference["error"]):
        time = re.search(r"\d\d:\d\d:\d\d", reference["message_details"]["time"])
        theirs.add((reference["host"], time[0], str(reference["error"] == "INTERFACE_UP")))
    ours: Values = set()
    for log in _named(facts, "SwitchLog"):
        for event in log.events:
            if event.state is not None:
                time = f"{datetime.fromtimestamp(event.time.local_s, UTC):%H:%M:%S}" if event.time else ""
                ours.add((log.where, time, str(event.state.value == "up")))
    return ours, theirs


def has_uptime(facts: Sequence[Fact], reference: object) -> tuple[Values, Values]:
    """Return whether the output states an uptime, according to the facts and to the reference."""
    keys = ("uptime", "kernel_uptime", "system-booted-time", "system_booted")
    is_listed = any(fields.get(key) for _, fields in _fields(reference) for key in keys)
    theirs: Values = {("uptime",)} if is_listed else set()
    return {("uptime",) for _ in _named(facts, "SwitchUptime")}, theirs


COMPARISONS = (
    ("port states", _PORT_STATES, port_states),
    ("port counters", _PORT_COUNTERS, port_counters),
    ("port events in syslog messages", f"^{SYSLOG}$", port_events),
    ("outputs with an uptime", _UPTIME, has_uptime),
    ("ports with a neighbour", _NEIGHBOURS, neighbour_ports),
    (
        "groups",
        r"\b(?:igmp|mld)\b(?!.*(?:count|summary)).* (?:groups?|local-groups|membership|address)\b",
        groups,
    ),
    ("querier addresses", r"\b(?:igmp|mld)\b.* (?:querier|interface|snooping$)", queriers),
    (
        "bundled LAG members",
        r"channel (?:\S+ )?summary|\beth-trunk\b|^show lacp interfaces \w",
        bundled_members,
    ),
)
"""The values that are compared, and the commands whose parsed results contain them."""


def compare(sample: Sample, facts: Sequence[Fact], counts: Counter, *, verbose: bool) -> None:
    """Count the values on which the facts and the other project's parsed result agree and differ."""
    for name, pattern, extract in COMPARISONS:
        if re.search(pattern, sample.command) and (reference := sample.reference()):
            ours, theirs = extract(facts, reference)
            counts[name, "both"] += len(ours & theirs)
            counts[name, "only here"] += len(ours - theirs)
            counts[name, "only reference"] += len(theirs - ours)
            if verbose and ours != theirs:
                print(f"{name}: {sample.path}: {sorted(ours - theirs)[:4]} != {sorted(theirs - ours)[:4]}")


def evaluate(sample: Sample, counts: Counter, *, verbose: bool) -> None:
    """Read a sample in both forms, and add the results to the counts."""
    for form, text in (("bare", sample.text), ("with command", sample.with_command)):
        try:
            parsed = read(text)
        except Exception as error:  # noqa: BLE001  every crash is counted
            counts[CRASHED, form] += 1
            print(f"{CRASHED} ({form}): {sample.path}: {error!r}")
            continue
        result = classify(sample, parsed)
        counts[result, form] += 1
        if verbose and result in {INVENTED, CLAIMED}:
            print(
                f"{result} ({form}): {sample.path}: {sorted({section.name for section in parsed.sections})}"
            )
        if form == "with command":
            compare(sample, parsed.facts, counts, verbose=verbose)


def print_table(counts: Counter, rows: Sequence[str], columns: Sequence[str]) -> None:
    print(f"\n{'':36}" + "".join(f"{column:>16}" for column in columns))
    for row in rows:
        print(f"{row:36}" + "".join(f"{counts[row, column]:16}" for column in columns))


def is_selected(sample: Sample, options: argparse.Namespace) -> bool:
    """Return whether the command line selects a sample."""
    if options.switch_evidence:
        is_wanted = _EVIDENCE_PLATFORMS.fullmatch(sample.platform) and re.search(
            _SWITCH_EVIDENCE, sample.command
        )
        is_held_out = sample.is_in_held_out_half
    else:
        is_wanted = (sample.platform in PROMPTS) != options.other_platforms
        is_held_out = sample.is_held_out
    return bool(is_wanted) and options.part in {None, "held-out" if is_held_out else "development"}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("folders", nargs="+", type=Path)
    parser.add_argument("--part", choices=("development", "held-out"), help="read only this part")
    parser.add_argument(
        "--other-platforms", action="store_true", help="read the unsupported platforms instead"
    )
    parser.add_argument("--switch-evidence", action="store_true", help="read only logs, ports and clocks")
    parser.add_argument("--verbose", action="store_true", help="list each wrong claim and each difference")
    options = parser.parse_args()
    samples = [
        sample
        for folder in options.folders
        for sample in load_samples(folder)
        if is_selected(sample, options)
    ]
    if not samples:
        parser.error("no samples were found; specify a checkout of one of the projects")
    counts: Counter = Counter()
    for sample in samples:
        evaluate(sample, counts, verbose=options.verbose)
    print(f"{len(samples)} samples")
    forms = ("bare", "with command")
    print_table(counts, (FACTS, NOTHING, CLAIMED, INVENTED, CRASHED), forms)
    print_table(counts, [name for name, _, _ in COMPARISONS], ("both", "only here", "only reference"))
    return int(any(counts[result, form] for result in (INVENTED, CRASHED) for form in forms))


if __name__ == "__main__":
    sys.exit(main())
