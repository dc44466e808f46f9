"""Check the sentences of an explanation against its hops and the records, for switches without VLANs."""

import re

from _mcast.analysis.explanation.network_state import NetworkState

_NAME = r"([\w.-]*\w)"


def contradicted_claims(history, stream, found):
    """Yield the statements of an explanation that its own trace or the run's records contradict."""
    summary = found.summary.partition("Later in the same loss")[0]
    text = " ".join((summary, *(line for hop in found.hops for line in (hop.why, *hop.because))))
    if "every hop forwards the datagram" in summary.lower() and not found.passes:
        yield summary
    if "last seen" in summary and (found.delivered or found.stopped_at):
        yield summary
    for match in re.finditer(r"packet of (\d+) bytes exceeds the MTU of (\d+)", text):
        if int(match[1]) <= int(match[2]):
            yield match[0]
    for match in re.finditer(
        f"{_NAME} has no router port towards \\S+ and does not forward the group", summary
    ):
        if all(hop.passes for hop in found.hops if hop.device.partition(".")[0] == match[1]):
            yield match[0]
    # A trace may use the tables from just before or after the scheduled time.
    times = (found.at_s - history.guard_s, found.at_s, found.at_s + history.guard_s)
    yield from set.intersection(*(set(_false_statements(history, stream, text, at_s)) for at_s in times))


def _false_statements(history, stream, text, at_s):
    network = NetworkState(history, at_s)
    protocol = "igmp" if stream.group.version == 4 else "mld"
    statements = []
    for switch in network.switches:
        tables = history.switches.tables_at(switch, at_s, protocol)
        members = tables.groups.get(str(stream.group), ())
        for port in tables.router_ports:
            statements.append(f"{switch} has no router port towards {network.peer(switch, port)} ")
            statements.append(f"behind {switch}:{port}, so that port should be a router port")
        for port in (*members, *tables.router_ports):
            peer = network.peer(switch, port)
            statements.append(f"port {port} (to {peer}) on {switch} is neither")
        if members:
            statements.append(f"{switch} has no members for {stream.group} ")
    for host in network.hosts:
        if history.members.is_member(stream.number, host, at_s):
            statements += (f"{host} {verb} {stream.group}" for verb in ("never joins", "does not join"))
    return [statement for statement in statements if f" {statement}" in f" {text}"]
