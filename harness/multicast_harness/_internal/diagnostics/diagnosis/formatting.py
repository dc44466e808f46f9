"""Short descriptions of facts, and conversion of facts and causes to JSON-compatible data."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import asdict, fields, is_dataclass
from datetime import datetime
from enum import Enum
from typing import assert_never

from multicast_harness._internal.diagnostics.diagnosis.causes import Cause, Evidence
from multicast_harness._internal.diagnostics.diagnosis.facts import (
    ClusterLink,
    ClusterSeen,
    DescribedFact,
    DescribedPorts,
    Fact,
    Family,
    GroupArrived,
    GroupFlooded,
    GroupJoined,
    GroupReported,
    HostAddress,
    HostFilter,
    InterfaceMtu,
    JoinRefused,
    KernelSetting,
    Members,
    NoQuerier,
    NothingHeard,
    Origin,
    PeerSilent,
    Pinged,
    Place,
    PortProblem,
    ProbeFigures,
    QuerierSeen,
    ReversePathDrops,
    RouterPorts,
    Snooping,
    TableOverflow,
    TaggedBridge,
    TotemLogged,
    TotemSettings,
    TrunkLacks,
    TunnelGroup,
)
from multicast_harness._internal.diagnostics.diagnosis.patterns import LossShape, classify_loss


def describe_fact(fact: Fact) -> str:  # noqa: C901, PLR0911, PLR0912  one case per fact type
    """Describe a fact briefly, omitting the host or switch that it concerns (``fact.where``)."""
    match fact:
        case DescribedFact():
            return fact.describe()
        case ProbeFigures():
            return _describe_probe(fact)
        case PeerSilent(peer=peer, refused=refused):
            text = f"{peer or 'the server'} did not respond"
            return text + (": connection refused" if refused else "")
        case NothingHeard(group=group):
            return f"no datagrams were received for {group}"
        case QuerierSeen():
            return _querier(fact)
        case NoQuerier(heard_for_s=heard_for_s):
            duration = f" detected for {heard_for_s:.0f} s" if heard_for_s is not None else ""
            return f"{fact.family.value}: no querier{duration}{_in_vlan(fact.vlan)}"
        case Snooping():
            return _snooping(fact)
        case Members(group=group, ports=ports, source=source):
            of = f"({source}, {group})" if source else group
            return f"{of} has members on {', '.join(ports) or 'an unknown port'}{_in_vlan(fact.vlan)}"
        case RouterPorts(ports=ports):
            of = "MLD router ports" if fact.family is Family.MLD else "router ports"
            return f"{of}: {', '.join(ports) or 'none'}{_in_vlan(fact.vlan)}"
        case TrunkLacks(port=port, to=to, vlans=vlans):
            return f"{port} ({to}) does not carry VLAN {', '.join(vlans)}, in which this switch has hosts"
        case DescribedPorts(ports=ports):
            return f"{len(ports)} {'port has' if len(ports) == 1 else 'ports have'} a description"
        case PortProblem(port=port, to=to, detail=detail):
            return f"{port} ({to}) {detail}" if to else f"{port} {detail}"
        case TaggedBridge(own=own):
            return f"one querier state for all VLANs, including the host's VLAN {', '.join(own)}"
        case InterfaceMtu(interface=interface, mtu=mtu, bridge=bridge):
            return f"{interface} has an MTU of {mtu}" + (f" and is a port of {bridge}" if bridge else "")
        case HostFilter():
            return f"{_describe_firewall(fact)}: {fact.words}" + (f" ({fact.doubt})" if fact.doubt else "")
        case HostAddress(address=address, interface=interface):
            return f"has the address {address}" + (f" on {interface}" if interface else "")
        case ReversePathDrops(packets=packets):
            return f"rp_filter has dropped {packets} packet" + ("" if packets == 1 else "s")
        case JoinRefused(group=group, interface=interface, times=times):
            text = f"the kernel rejected a join for {group or 'a group'}" + (
                f" on {interface}" if interface else ""
            )
            return text + (f" ({times} times)" if times > 1 else "")
        case GroupArrived() | GroupJoined() | GroupReported() | KernelSetting():
            return _describe_host_fact(fact)
        case TotemLogged(what=what, times=times):
            return f"corosync {what.description}" + (f" ({times} times)" if times > 1 else "")
        case TotemSettings():
            return _totem(fact)
        case ClusterSeen():
            return _cluster(fact)
        case ClusterLink(link=link, address=address, faulty=faulty, lost=lost):
            text = (f"corosync link {link}" if link else "a corosync link") + (
                f" ({address})" if address else ""
            )
            return f"{text} " + (
                "is faulty" if faulty else f"is disconnected from node {', '.join(lost)}" if lost else "is up"
            )
        case TunnelGroup(group=group, interface=interface, via=via):
            text = f"{interface or 'a VXLAN'} sends flooded frames to {group}"
            return text + (f" on {via}" if via else "")
        case GroupFlooded(group=group, datagrams=datagrams):
            return f"received {_count(datagrams)} for {group}, although this host has not joined the group"
        case Pinged(peer=peer, size=size, sent=sent, received=received):
            return f"{peer} replied to {received} of {sent} pings ({size} bytes each)"
        case TableOverflow(limit=limit, interface=interface):
            text = f"the group table of {interface or 'the switch'} was full"
            return text + (f" ({limit} groups)" if limit else "")
        case _:
            assert_never(fact)


def _describe_host_fact(fact: GroupArrived | GroupJoined | GroupReported | KernelSetting) -> str:
    match fact:
        case GroupArrived(group=group, source=source, datagrams=datagrams, interface=interface):
            text = f"received {_count(datagrams)} from {source} to {group}"
            return text + (f" on {interface}" if interface else "")
        case GroupJoined(group=group, interface=interface):
            return f"has joined {group} on {interface}"
        case GroupReported(group=group, source=source):
            return f"{source} sent a membership report for {group}"
        case KernelSetting(name=name, value=value, interface=interface):
            return f"{name} is {value}" + (f" for {interface}" if interface else "")
        case _:
            assert_never(fact)


def _count(datagrams: int) -> str:
    return f"{datagrams} datagram" + ("" if datagrams == 1 else "s")


def _totem(fact: TotemSettings) -> str:
    parts = [f"transport {fact.transport}"] if fact.transport else []
    parts += [f"group {fact.group}"] if fact.group else []
    parts += [f"port {fact.port}"] if fact.port is not None else []
    parts += [f"netmtu {fact.mtu}"] if fact.mtu is not None else []
    parts += [f"TTL {fact.ttl}"] if fact.ttl is not None else []
    fallback = f"on {', '.join(fact.addresses)}" if fact.addresses else "default settings"
    return "corosync: " + (", ".join(parts) or fallback)


def _cluster(fact: ClusterSeen) -> str:
    count = f"{fact.count} node{'' if fact.count == 1 else 's'}" if fact.count is not None else "the cluster"
    parts = [f"{count} in the cluster" if fact.count is not None else count]
    parts[0] += f" ({', '.join(fact.members)})" if fact.members else ""
    parts += [f"missing: {', '.join(fact.missing)}"] if fact.missing else []
    if fact.expected is not None:
        parts.append(
            f"{fact.votes} of {fact.expected} votes"
            if fact.votes is not None
            else f"{fact.expected} expected"
        )
    parts += [] if fact.quorate is None else ["quorate" if fact.quorate else "not quorate"]
    parts += ["with a quorum device"] if fact.qdevice else []
    return ", ".join(parts)


def _describe_firewall(fact: HostFilter) -> str:
    """Describe a firewall's effect, for example "drops IGMP, except from vmbr1"."""
    traffic = fact.traffic
    if not fact.origins:
        return f"drops {traffic}"
    accepted = [_origin(origin) for origin in fact.origins if origin.drops is False]
    dropped = [_origin(origin) for origin in fact.origins if origin.drops]
    if len(accepted) == len(fact.origins):
        return f"accepts {traffic}"
    if not accepted or not dropped:
        return f"may drop {traffic}" + (f", except from {', '.join(accepted)}" if accepted else "")
    others = any(origin.drops and not origin.interface and not origin.network for origin in fact.origins)
    return (
        f"drops {traffic}, except from {', '.join(accepted)}"
        if others
        else f"drops {traffic} from {', '.join(dropped)}"
    )


def _origin(origin: Origin) -> str:
    return " on ".join(part for part in (origin.network, origin.interface) if part) or "elsewhere"


def _in_vlan(vlan: str) -> str:
    return f" in VLAN {vlan}" if vlan else ""


def _describe_probe(fact: ProbeFigures) -> str:
    seen = classify_loss(fact)
    counted = f"{fact.received} of {fact.sent} {fact.cast.value} replies"
    counted += f" starting at sequence number {fact.skipped + 1}" if fact.skipped else ""
    duplicated = f", {fact.duplicates} duplicated" if fact.duplicates else ""
    at = f"{seen.turned_s:.0f} s" if seen.turned_s is not None else f"reply {seen.turned}"
    match seen.shape:
        case LossShape.STOPPED:
            when = f", stopped after {at}"
        case LossShape.BEGAN_LATE:
            when = f", started at {at}"
        case LossShape.ON_AND_OFF:
            when = " in long outages"
        case LossShape.SCATTERED:
            when = " sporadically"
        case LossShape.COMPLETE | LossShape.NEVER | LossShape.SOME_LOST:
            when = ""
        case _:
            assert_never(seen.shape)
    return f"{fact.peer}: {counted}, {fact.loss_percent}% lost{when}{duplicated}"


def _querier(fact: QuerierSeen) -> str:
    known = f"the querier{_in_vlan(fact.vlan)} is {fact.address}"
    parts = [f"{fact.family.value}: {known if fact.address else f'there is a querier{_in_vlan(fact.vlan)}'}"]
    if fact.own:
        parts[0] += " (this device)"
    elif fact.port:
        parts[0] += f" (via port {fact.port})"
    if fact.version is not None:
        parts.append(f"version {fact.version}")
    if fact.interval_s is not None:
        parts.append(f"query interval {fact.interval_s:g} s")
    if fact.after_losing > 1:
        parts.append("keeps sending queries after losing the querier election")
    return ", ".join(parts)


def _snooping(fact: Snooping) -> str:
    state = "" if fact.on is None else "on" if fact.on else "off"
    parts = [f"{fact.family.value} snooping {state}{_in_vlan(fact.vlan)}"]
    if fact.querier is not None:
        parts.append(f"local querier {'on' if fact.querier else 'off'}")
        parts[-1] += f" ({fact.querier_address})" if fact.querier_address else ""
    if fact.on is None:
        parts = [f"{fact.family.value}: {parts[-1]}{_in_vlan(fact.vlan)}"]
    if fact.querier and fact.elected is False:
        parts.append("not elected")
    if fact.membership_s is not None:
        parts.append(f"membership timeout {fact.membership_s:g} s")
    if fact.router_port_s is not None:
        parts.append(f"router port timeout {fact.router_port_s:g} s")
    if fact.version is not None:
        parts.append(f"supports up to version {fact.version}")
    if fact.query_interval_s is not None:
        parts.append(f"query interval {fact.query_interval_s:g} s")
    if fact.drops_unregistered:
        parts.append("drops unregistered multicast")
    return ", ".join(parts)


def fact_data(fact: Fact) -> dict[str, object]:
    """Convert a fact to a dictionary with its type and its known fields."""
    data: dict[str, object] = {"fact": type(fact).__name__}
    for field in fields(fact):
        value = getattr(fact, field.name)
        if field.repr and value is not None and value != "" and (value or field.name != "origins"):
            data[field.name] = _to_json_value(value)
    return data


def _to_json_value(value: object) -> object:
    if isinstance(value, Enum):
        return value.value
    if isinstance(value, Place):
        return {"file": value.source, "line": value.line, "verified": value.verified}
    if is_dataclass(value):
        return {field.name: _to_json_value(getattr(value, field.name)) for field in fields(value)}
    if isinstance(value, datetime):
        return value.isoformat()
    if isinstance(value, tuple):
        return [_to_json_value(item) for item in value]
    return value


def cause_data(cause: Cause) -> dict[str, object]:
    """Convert a diagnosed cause to a dictionary, including the evidence and its source lines in the input."""
    kind = cause.kind
    return {
        "cause": kind.key,
        "title": kind.title,
        "fault": kind.fault,
        "score": cause.score,
        "certainty": cause.certainty,
        "sites": [{key: value for key, value in asdict(site).items() if value} for site in cause.sites],
        "explained_by": list(cause.explained_by),
        "supports": [_evidence_data(evidence) for evidence in cause.supports],
        "against": [_evidence_data(evidence) for evidence in cause.against],
        "test": {"command": kind.command, "at": kind.at, "tells": kind.tells},
        "remedy": kind.remedy,
        "catalogue": kind.catalogue or None,
    }


def _evidence_data(evidence: Evidence) -> dict[str, object]:
    return {
        "text": evidence.text,
        "weight": int(evidence.weight),
        "lines": list(format_locations(evidence.facts)),
    }


def format_locations(facts: Iterable[Fact]) -> tuple[str, ...]:
    """Return the distinct input locations of facts, merging adjacent lines: "n1.txt:11-14"."""
    runs: list[tuple[Place, Place]] = []
    for at in sorted({fact.at for fact in facts if fact.at is not None}, key=lambda at: (at.source, at.line)):
        if runs and runs[-1][1].source == at.source and at.line <= runs[-1][1].line + 1:
            runs[-1] = (runs[-1][0], at)
        else:
            runs.append((at, at))
    return tuple(
        str(first) if first == last else f"{str(first).replace('line ', 'lines ')}-{last.line}"
        for first, last in runs
    )
