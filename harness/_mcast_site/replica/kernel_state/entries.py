"""Restores static neighbours, static forwarding entries, IPsec policies and traffic control."""

import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import pairwise
from typing import NamedTuple

from _mcast.config.linux_commands import LinuxCommand, command
from _mcast_site.collect.kernel_state import FILTER_HOOKS
from _mcast_site.ingest.outputs.base.records import Record, child, text_of
from _mcast_site.ingest.outputs.hosts.iproute2.bridges import FORWARDING, FORWARDING_SYNTAX, GROUPS
from _mcast_site.ingest.outputs.hosts.iproute2.routes import NEIGHBOURS
from .link_listing import ListedLink
from .links import Links
from .listings import Recording, Row, StateEntry, option_words
from .model import StateClass

_NO_MULTICAST_ENTRIES = "the replica has no static multicast entries"
_GROUP_MAC = re.compile(r".[13579bdf]:.*")
_POLICY = re.compile(r"(src .*? dir \w+)(.*)")
_POLICY_MARK = re.compile(r"mark \w+ mask \w+|if_id \w+")
_MISSING_ASSOCIATION = re.compile(r"Xfrm(?:OutNoStates|InNoStates|InTmplMismatch|OutBundleGenError) [1-9]\d*")
_QDISC = re.compile(r"qdisc (\S+) (\w*:) dev (\S+) (root|parent \S+)(.*)")
_CLASS = re.compile(r"class (htb|hfsc|drr) (\w+:)(\w+) (?:root|parent (\S+))(.*?)(?: Sent .*)?")
_FILTER = re.compile(r"filter (?:parent (\S+) )?protocol (\S+) pref (\d+) (\w+)(?: chain (\d+))?(.*)")
_TC_SYNTAX: tuple[tuple[str, str | Callable[[re.Match[str]], str]], ...] = (
    # Statistics and status.
    (r" Action statistics:| Sent \d+ bytes .*?\)| backlog \S+ \S+ requeues \d+", ""),
    (r" (?:refcnt|direct_packets_stat|ver|leaf|seed|index|ref|bind|eth_type|\w+_hw_(?:count|stats)) \S+", ""),
    (r" (?:installed|used|firstused) \d+ sec| \((?:rule hit|success) .*?\)", ""),
    (r" (?:not_)?in_hw| offloaded| random type none \w+ val \d+", ""),
    # Qdiscs.
    (r"burst (\S+) lat 0us", r"burst \1 limit \1"),  # tc rejects a latency of 0, which means this limit
    (r" lat ", " latency "),
    (r"( min \S+ max \S+)", r"\1 avpkt 1000"),  # RED requires a packet size, which tc does not print
    (r"(limit \d+)p|(quantum \d+)b|(perturb \d+)sec", r"\1\2\3"),
    (r" (?:p|r|1-h|1-k|p\d\d) (?=\S+%)", " "),
    # Filters and actions.
    (r" fh \S+ order \d+ key ht 8\w\w bkt 0| terminal flowid(?: \?\?\?)?(?! \w*:)| terminal", ""),
    (r"\*flowid", "flowid"),
    (r"match (\w{8})/(\w{8}) at", r"match u32 0x\1 0x\2 at"),
    (r"action order \d+:(?: gact action)?", "action"),
    (r"random type (\w+) (\w+) val", r"random \1 \2"),
    (r"police 0x\w+ (.*?) action (\S+) overhead \S+", r"police \1 conform-exceed \2"),
    (r"\((\w+) (Redirect|Mirror) to device (\S+)\) \w+", lambda to: f"{to[1]} {to[2]} dev ".lower() + to[3]),
)
"""The substitutions that turn the output of tc into its arguments."""
_QDISC_NAMES = {
    **{key: f"{key} {{}}" for key in ("limit", "default", "r2q", "bands", "gap", "burst", "flow_limit")},
    **{key: f"{key} {{}}bps" for key in ("rate", "maxrate", "bandwidth")},
    "lat": "latency {}us",
    "delay": "delay {}s",
    "jitter": "{}s",
}
_PROBABILITIES = {"loss-random": "loss", "duplicate": "duplicate", "reorder": "reorder", "corrupt": "corrupt"}


class _Qdisc(NamedTuple):
    """A qdisc in the output of tc. ``parent`` is "root", or "parent" followed by a class."""

    kind: str
    handle: str
    device: str
    parent: str
    options: str
    row: Row


class _TrafficClass(NamedTuple):
    """A class in the output of tc. ``parent`` is another class, or the handle of the qdisc."""

    kind: str
    class_id: str
    parent: str
    options: str


def read_entries(recording: Recording, links: Links) -> list[StateEntry]:
    """Return the entries, grouped by the tool that adds them."""
    _note_multicast_entries(recording)
    return [
        *_neighbours(recording, links),
        *_policies(recording),
        *_forwarding_entries(recording, links),
        *_traffic_control(recording, links),
    ]


def _note_multicast_entries(recording: Recording) -> None:
    """Record one assumption for each listing of multicast routes or static groups that has any."""
    for member in recording.find(r"ip(?: -6)? mroute show"):
        for row in recording.read(member) or ():
            if "Iif:" in row.words:
                recording.note(row.quoting(member.command), _NO_MULTICAST_ENTRIES, effect="multicast")
                break
    for group, row in recording.records(GROUPS, r"bridge(?: -\w)* mdb show") or ():
        if "permanent" in group.options:
            recording.note(row, _NO_MULTICAST_ENTRIES, effect="multicast")
            break


def _entry(
    state_class: StateClass, noun: str, row: Row, *, add: LinuxCommand, delete: LinuxCommand
) -> StateEntry:
    """Return an entry that one command adds, and one command deletes."""
    return StateEntry(state_class=state_class, noun=noun, row=row, add=(add,), delete=(delete,))


def _neighbours(recording: Recording, links: Links) -> Iterator[StateEntry]:
    """Yield the static and proxy neighbour entries."""
    # Only the first listing has a subject, so only its absence is reported.
    listings = {
        r"ip(?: -[js])* neigh(?: show)?": "neighbours",
        r"ip neigh show nud noarp": "",
        r".* show proxy": "",
    }
    for pattern, subject in listings.items():
        for entry, row in recording.records(NEIGHBOURS, pattern, subject) or ():
            link = links.get(entry.options.get("dev", ""))
            if link is None:
                continue
            mac = entry.options.get("lladdr", "")
            state = "proxy" if "proxy" in entry.options else entry.state
            is_manual_noarp = state == "NOARP" and not _is_automatic_neighbour(mac, link)
            key = [entry.address, "dev", link.name]
            if state == "proxy":
                key.insert(0, "proxy")
                settings = []
            elif state == "PERMANENT" or is_manual_noarp:
                settings = ["lladdr", mac] if mac else []
                settings += ["nud", state.lower()]
            else:
                continue
            add = command("ip", "neighbour", "replace", *key, *settings)
            delete = command("ip", "neighbour", "delete", *key)
            yield _entry(StateClass.NEIGHBOUR, "static neighbour entry", row, add=add, delete=delete)


def _is_automatic_neighbour(mac: str, link: ListedLink) -> bool:
    """Return whether the kernel itself may have created an entry in the state NOARP.

    It does so for groups, broadcasts and interfaces without ARP. A stand-in can replace such an interface.
    """
    if not mac or _GROUP_MAC.fullmatch(mac):
        return True
    return link.is_stand_in or "NOARP" in link.flags or "LOOPBACK" in link.flags


def _forwarding_entries(recording: Recording, links: Links) -> Iterator[StateEntry]:
    """Yield the tunnel endpoints and the static entries of bridges that the kernel does not add itself."""
    has_table = any(link.kind in {"bridge", "vxlan"} for link in links.values())
    subject = "static forwarding entries" if has_table else ""
    for entry, row in recording.records(FORWARDING, r"bridge(?: -\w)* fdb show", subject) or ():
        link = links.get(entry.options.get("dev", ""))
        is_configured = "permanent" in entry.options or "static" in entry.options
        if link is None or not is_configured:
            continue
        restored = _forwarding_entry(entry.mac, entry.options, row, link, links)
        if restored is not None:
            yield restored


def _forwarding_entry(
    mac: str, options: Mapping[str, str], row: Row, link: ListedLink, links: Links
) -> StateEntry | None:
    """Convert a static or permanent entry on an interface. Return None if it needs no command."""
    key = [mac, *option_words(options, ("dev", "vlan", "dst", "port", "vni", "via"))]
    state = "static" if "static" in options else "permanent"
    default_endpoints = (link.data.get("group"), link.data.get("remote"))
    if "dst" in options and options["dst"] not in default_endpoints:
        # A tunnel needs its remote endpoints, so they are not candidates for deletion.
        add = command("bridge", "fdb", "append", *key, "self", state)
        return StateEntry(
            state_class=StateClass.BRIDGE, noun="tunnel endpoint", row=row, add=(add,), delete=()
        )

    is_own_address = state == "permanent" and mac in {link.mac, link.port.get("perm_hwaddr")}
    if "master" not in options or is_own_address:
        return None
    key.append("self" if link.kind == "bridge" else "master")
    flags = option_words(options, ["sticky"], FORWARDING_SYNTAX.flags)
    add = command("bridge", "fdb", "replace", *key, state, *flags)
    bridge = links.get(options["master"], link)
    if state == "static" and mac in {link.mac, bridge.mac}:
        # The entry has replaced the local entry, without which the host does not receive its frames.
        delete = command("bridge", "fdb", "replace", *key, "permanent")
    else:
        delete = command("bridge", "fdb", "delete", *key)
    return _entry(StateClass.BRIDGE, "static forwarding entry", row, add=add, delete=delete)


def _policies(recording: Recording) -> Iterator[StateEntry]:
    """Yield the IPsec policies that a replica can restore."""
    # Keys are not collected. A policy whose security associations work would block traffic in a replica.
    has_associations = _has_working_associations(recording)
    # The kernel lists the newest policy first. The policies of sockets have no direction.
    for row in reversed(recording.rows(r"ip xfrm policy", "IPsec policies") or ()):
        text = _policy_arguments(row)
        policy = _POLICY.fullmatch(text)
        if policy is None:
            if "dir" in row.words:
                recording.note(row, "the replica does not have this unreadable policy")
            continue
        needs_association = " tmpl " in text
        if needs_association and has_associations:
            recording.note(
                row, "the replica omits this policy, because the host counted no IPsec errors", effect="none"
            )
            continue
        if needs_association:
            recording.note(row, "the replica has no security association for this policy", effect="none")
        selector, options = policy.groups()
        yield _policy_entry(selector, options, row)


def _has_working_associations(recording: Recording) -> bool:
    """Return whether the IPsec error counters are recorded, and show no missing security association."""
    rows = recording.rows(r"cat /proc/net/xfrm_stat") or ()
    counters = " ".join(map(str, rows))
    return bool(counters) and not _MISSING_ASSOCIATION.search(counters)


def _policy_arguments(row: Row) -> str:
    """Convert a listed policy to the syntax of ``ip xfrm policy add``."""
    text = str(row).replace(" ptype main", "")
    return re.sub(r"mark (\w+)/(\w+)", r"mark \1 mask \2", text)


def _policy_entry(selector: str, options: str, row: Row) -> StateEntry:
    """Return the entry that adds and deletes an IPsec policy."""
    # The mark and the interface ID identify a policy together with its selector.
    marks = _POLICY_MARK.findall(options)
    key = " ".join([selector, *marks]).split()
    other_options = _POLICY_MARK.sub("", options).split()
    add = command("ip", "xfrm", "policy", "add", *key, *other_options)
    delete = command("ip", "xfrm", "policy", "delete", *key)
    return _entry(StateClass.IPSEC, "IPsec policy", row, add=add, delete=delete)


def _tc_arguments(text: str) -> list[str]:
    """Convert the options that tc prints to the arguments that it accepts."""
    for pattern, replacement in _TC_SYNTAX:
        text = re.sub(pattern, replacement, text)
    return text.split()


def _qdisc_words(record: Record) -> Iterator[str]:
    """Yield a qdisc with the options that limit traffic. tc prints them in other units in JSON."""
    kind = text_of(record, "kind")
    handle = text_of(record, "handle")
    device = text_of(record, "dev")
    parent = "root" if record.get("root") else f"parent {text_of(record, 'parent')}"
    yield f"qdisc {kind} {handle} dev {device} {parent}"
    options = child(record, "options")
    for key, value in options.items():
        nested = child(options, key)
        is_unset = value == "unlimited" or (key == "gap" and value == 0)
        if key in _PROBABILITIES:
            keyword = _PROBABILITIES[key]
            probability = nested.get(keyword)
            if isinstance(probability, int | float):
                yield f"{keyword} {probability * 100:g}%"
        elif key in _QDISC_NAMES and not is_unset:
            # netem groups related values, such as the delay and its jitter, in one object.
            values = nested or {key: value}
            for name, item in values.items():
                template = _QDISC_NAMES.get(name, "")
                yield template.format(item)


def _traffic_control(recording: Recording, links: Links) -> Iterator[StateEntry]:
    """Yield one entry for each tree of qdiscs and classes, and one for the filters of each priority."""
    rows = recording.rows(r"tc(?: -s)? qdisc show")
    is_complete = rows is not None  # Only some options can be converted from the JSON listing.
    if rows is None:
        rows = recording.rows(r"tc -j -s qdisc show", "queueing disciplines", _qdisc_words)
    qdiscs = list(_configured_qdiscs(rows or (), links))
    unrestored = list(qdiscs)  # The qdiscs that no entry restores so far.
    for qdisc in qdiscs:
        device = qdisc.device
        if qdisc.kind in FILTER_HOOKS:  # The qdisc only holds filters, so it is not a suspect itself.
            unrestored.remove(qdisc)
            add = [command("tc", "qdisc", "add", "dev", device, qdisc.kind)]
            delete = []
        elif qdisc.parent == "root" and qdisc.kind != "mq":  # mq needs an adapter with several queues.
            tree = _pop_qdisc_tree(qdisc, unrestored)
            add = list(_tree_commands(recording, tree))
            delete = [command("tc", "qdisc", "del", "dev", device, "root")]
        else:
            continue
        if not is_complete:
            reason = "the archive lacks the classes, filters and some options of this qdisc"
            recording.note(qdisc.row, reason, interface=device)
        yield StateEntry(
            state_class=StateClass.QUEUE,
            noun="queueing discipline",
            row=qdisc.row,
            add=tuple(add),
            delete=tuple(delete),
        )
        hooks = FILTER_HOOKS.get(qdisc.kind, [""])  # The filters of a root qdisc have no hook.
        for hook in hooks:
            yield from _filters(recording, links, device, hook, qdisc)
    for qdisc in unrestored:
        reason = "the replica does not have this qdisc, because its adapters have one queue"
        recording.note(qdisc.row, reason, interface=qdisc.device)


def _configured_qdiscs(rows: Sequence[Row], links: Links) -> Iterator[_Qdisc]:
    """Parse the qdiscs on the replica's interfaces, except those that the kernel attaches by default."""
    for row in rows:
        text = re.sub(r" refcnt \d+| Sent .*", "", str(row))
        match = _QDISC.fullmatch(text)
        if match is None:
            continue
        kind, handle, device, parent, options = match.groups()
        if handle != "0:" and device in links:  # A default qdisc has the handle 0.
            yield _Qdisc(kind, handle, device, parent, options, row.quoting(*text.split()))


def _pop_qdisc_tree(top: _Qdisc, unrestored: list[_Qdisc]) -> list[_Qdisc]:
    """Remove a qdisc and its descendants from ``unrestored``, and return them, each after its parent."""
    unrestored.remove(top)
    tree = [top]
    for qdisc in list(unrestored):
        is_child = qdisc.device == top.device and qdisc.parent.startswith(f"parent {top.handle}")
        if is_child and qdisc in unrestored:
            tree += _pop_qdisc_tree(qdisc, unrestored)
    return tree


def _tree_commands(recording: Recording, tree: Sequence[_Qdisc]) -> Iterator[LinuxCommand]:
    """Yield the commands that add some qdiscs, each followed by its classes."""
    for qdisc in tree:
        arguments = [] if qdisc.kind == "pfifo_fast" else _tc_arguments(qdisc.options)
        place = ("dev", qdisc.device, *qdisc.parent.split(), "handle", qdisc.handle)
        yield command("tc", "qdisc", "add", *place, qdisc.kind, *arguments)
        yield from _class_commands(recording, qdisc)


def _class_commands(recording: Recording, qdisc: _Qdisc) -> Iterator[LinuxCommand]:
    """Yield the commands that add the classes of a qdisc, each after its parent."""
    classes = list(_read_classes(recording, qdisc))
    added_ids = [qdisc.handle]
    for parent in added_ids:  # The list grows during the loop.
        for tc_class in classes:
            if tc_class.parent == parent and tc_class.class_id not in added_ids:
                added_ids.append(tc_class.class_id)
                place = ("dev", qdisc.device, "parent", parent, "classid", tc_class.class_id)
                yield command("tc", "class", "add", *place, tc_class.kind, *_tc_arguments(tc_class.options))


def _read_classes(recording: Recording, qdisc: _Qdisc) -> Iterator[_TrafficClass]:
    """Parse the classes of a qdisc. A missing listing is reported only for a qdisc that needs classes."""
    needs_classes = qdisc.kind in {"htb", "hfsc", "drr"}
    subject = f"the tc classes of {qdisc.device}" if needs_classes else ""
    pattern = rf"tc(?: -s)? class show dev {re.escape(qdisc.device)}"
    for row in recording.rows(pattern, subject) or ():
        match = _CLASS.fullmatch(str(row))
        if match is None:
            continue
        kind, major, minor, parent, options = match.groups()
        if major == qdisc.handle:
            yield _TrafficClass(kind, class_id=major + minor, parent=parent or qdisc.handle, options=options)


def _filters(
    recording: Recording, links: Links, device: str, hook: str, qdisc: _Qdisc
) -> Iterator[StateEntry]:
    """Yield one entry for each group of filters that a single command deletes."""
    entries: dict[LinuxCommand, StateEntry] = {}
    for row in _filter_rows(recording, device, hook):
        match = _FILTER.fullmatch(str(row))
        if match is None:
            recording.note(row, "the replica does not have this unreadable filter", interface=device)
            continue
        parent, protocol, priority, kind, chain, text = match.groups("")
        # The header of a classifier has no match and no action.
        if re.fullmatch(r"(?: fh 8\w\w: ht divisor 1)?", text):
            continue
        arguments = _tc_arguments(text)
        target_devices = [value for key, value in pairwise(arguments) if key == "dev"]
        if any(target not in links for target in target_devices):
            reason = "the replica has neither this filter nor the interface to which it redirects"
            recording.note(row, reason, interface=device)
            continue
        parent = parent or qdisc.handle
        attachment = [hook] if hook else ["parent", parent]
        place = ["dev", device, *attachment, "protocol", protocol, "pref", priority]
        is_default_chain = not chain.strip("0")
        if not is_default_chain:
            place += ["chain", chain]
        definition = [*place, *_classifier_words(kind, arguments)]
        add = command("tc", "filter", "add", *definition)
        delete = command("tc", "filter", "del", *place)
        if delete in entries:  # An earlier filter has the same priority, so one command deletes both.
            group = entries[delete]
            entries[delete] = replace(group, add=(*group.add, add))
        else:
            quoted = row.quoting("filter", *definition)
            entries[delete] = _entry(StateClass.QUEUE, "tc filter", quoted, add=add, delete=delete)
    yield from entries.values()


def _classifier_words(kind: str, arguments: list[str]) -> list[str]:
    """Return the kind of a filter with its arguments. tc expects a handle first, but prints it later."""
    if arguments[:1] == ["handle"]:
        handle, others = arguments[:2], arguments[2:]
        return [*handle, kind, *others]
    return [kind, *arguments]


def _filter_rows(recording: Recording, device: str, hook: str) -> list[Row]:
    """Return the recorded filters of an interface. ``hook`` is empty for the filters of the root qdisc."""
    # sos replaces the spaces of a command with underscores, so those in an interface name are lost.
    name = re.escape(device).replace("_", "[_ ]")
    suffix = f" {hook}" if hook else ""
    pattern = rf"tc(?: -s)? filter show dev {name}{suffix}"
    return recording.rows(pattern, f"the tc{suffix} filters of {device}") or []
