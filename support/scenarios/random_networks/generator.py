"""Random scenarios: a number in, the text of a scenario file out, the same on every machine.

What is drawn is wide (switches of all kinds, queriers, old hosts and bad ones, cables that lose frames, steps
of every kind) and held within what a lab can hold and what is decided: the timers stay above the floors of
``engine/netns/network/limits.py`` at the scenario's speed, and steps stand so far apart that their order is
no question of luck. Nothing is expected of what comes out but the same in a lab and in the model.

Only ``Random(seed)``'s ``random``, ``randrange`` and ``choice`` are used, whose sequences Python guarantees.
"""

from random import Random
from typing import Any

from .bonds import bond_nodes
from .drawn import GAP_S, GENUINE, LAST_S, Network, Value, likely, some
from .steps import Steps

SPEED = 100
_EMULATED = (
    "arista",
    "aruba-cx",
    "brocade-icx",
    "cisco-catalyst",
    "cisco-nxos",
    "cisco-sg300",
    "class-a",
    "class-b",
    "class-c",
    "class-d",
    "comware",
    "cumulus",
    "dell-force10",
    "dell-n",
    "hp-procurve",
    "hp-procurve-data-driven",
    "juniper-els",
    "juniper-ex",
    "juniper-srx",
    "linux-3.9",
    "linux-4.20",
    "mikrotik",
    "netgear-m4300",
    "netgear-smart",
    "netiron",
    "unifi",
    "vmware-vds",
    "vmware-vds-snooping",
    "vmware-vss",
)
_SNOOPING = ("cisco-catalyst", "class-a", "class-b", "class-c", "dell-n", "juniper-ex", "linux-4.20")
"""Some that snoop as shipped, drawn more often than the others."""
_GROUPS = ("239.192.1.1", "239.192.1.2", "239.255.7.9", "224.1.1.1", "225.1.1.1", "232.1.1.5", "224.0.0.251")
_GROUPS6 = ("ff15::1:1", "ff15::1:2", "ff05::7:9", "ff35::1:5")
_FAULTS: tuple[tuple[str, tuple[Any, ...]], ...] = (
    ("leaves", ("off",)),
    ("reports_to", ("224.0.0.2",)),
    ("router_alert", ("off",)),
    ("ttl", (2, 64)),
)
_FAULTS_OF_ANSWERS: tuple[tuple[str, tuple[Any, ...]], ...] = (
    ("extra_delay", ("5s", "20s")),
    ("ignores_queries", (["from-zero"], ["off-subnet"], ["from-zero", "ttl"], ["without-router-alert"])),
)
"""What a host does wrong that answers queries."""
_ONLY_2 = (2,)
"""A Linux host of version 1 takes up to ten of this machine's seconds to answer a query of version 3 ..."""
_ONLY_MACHINES = (1, 2, 3)
"""... and every Linux host does, to answer one of version 1: then all hosts are the harness's own."""
_SSM_ONLY = {"232.1.1.5", "ff35::1:5"}


def draw(
    seed: int, *, max_nodes: int = 11, durations_s: range = range(150, 361, 10)
) -> tuple[Network, list[dict[str, Any]], int]:
    """Return the network with its traffic, the timeline and the duration for a seed."""
    chance = Random(seed)
    network = _draw_network(chance, max_nodes)
    duration_s = chance.choice(durations_s)
    _draw_traffic(chance, network)
    steps = Steps(chance, network, duration_s).draw()
    _make_queriers_wrong(Random(f"{seed} queriers"), network)  # a chance of its own: seeds stay as they were
    _settle_ports(Random(f"{seed} ports"), network)
    free = range(2 * GAP_S, duration_s - LAST_S, GAP_S)
    steps = bond_nodes(Random(f"{seed} bonds"), network.nodes, list(network.switches), steps, free)
    return network, steps, duration_s


def scenario(seed: int) -> str:
    """Return the text of the scenario file for a seed."""
    network, steps, duration_s = draw(seed)
    lines = [
        "# yaml-language-server: $schema=../../../schema/scenario.schema.json",
        f"scenario: Generated from seed {seed}",
        "source: support/scenarios/random_networks",
        f"speed: {network.speed}",
        f"seed: {seed}",
        f"duration: {duration_s}s",
        "network:",
    ]
    if network.ring:
        lines.append("  spanning_tree: {change_over: 30s}")
    if network.ipv6:
        lines.append("  subnet6: fd77::/64")
    for name, members in (
        ("switches", network.switches),
        ("routers", network.routers),
        ("nodes", network.nodes),
    ):
        if members:
            lines.append(f"  {name}:")
            lines += [f"    {member}: {flow(settings)}" for member, settings in members.items()]
    if network.links:
        lines.append("  links:")
        lines += [f"    - {flow(list(link))}" for link in network.links]
    lines.append("traffic:")
    lines += [f"  {name}: {flow(stream)}" for name, stream in network.streams.items()]
    if steps:
        lines.append("timeline:")
        lines += [f"  - {flow(step)}" for step in steps]
    return "\n".join(lines) + "\n"


def flow(value: Value) -> str:
    """A value in YAML's flow style; words that hold a colon are quoted."""
    match value:
        case dict():
            return "{" + ", ".join(f"{key}: {flow(item)}" for key, item in value.items()) + "}"
        case list():
            return "[" + ", ".join(map(flow, value)) + "]"
        case str() if ":" in value:
            return f'"{value}"'
        case _:
            return str(value)


# --- the network --------------------------------------------------------------------------------------------


def _draw_network(chance: Random, max_nodes: int) -> Network:
    count = chance.choice((1, 1, 1, 2, 2, 3, 3, 4))
    network = Network(speed=SPEED, ipv6=likely(chance, 0.25))
    network.versions = chance.choice(((2, 3), (2, 3), (2, 3), (2, 2, 3), _ONLY_2, _ONLY_2, _ONLY_MACHINES))
    if count > 1 and likely(chance, 0.12):
        network.vlans = (10, 20)
    names = [f"sw{number}" for number in range(1, count + 1)]
    asking = chance.choice(("none", "switch", "switch", "router", "router", "node", "several"))
    genuine = likely(chance, 0.2) and not network.vlans
    for name in names:
        network.switches[name] = _draw_switch(chance, network, genuine=genuine)
    for index, name in enumerate(names[1:], 1):
        network.links.append((names[chance.randrange(index)], name))
    _close_a_ring(chance, network)
    _draw_hosts(chance, network, asking, max_nodes)
    if asking in ("switch", "several"):
        for name in some(chance, names, 1, 2):
            _give_querier(chance, network, name)
    return network


def _close_a_ring(chance: Random, network: Network) -> None:
    names = list(network.switches)
    if len(names) < 3 or network.vlans or not likely(chance, 0.25):
        return
    missing = [
        (a, b) for index, a in enumerate(names) for b in names[index + 1 :] if (a, b) not in network.links
    ]
    network.links.append(chance.choice(missing))
    network.ring = True


def _draw_switch(chance: Random, network: Network, *, genuine: bool) -> dict[str, Any]:
    settings: dict[str, Any] = {}
    profile = chance.choice(_SNOOPING) if likely(chance, 0.5) else chance.choice(_EMULATED)
    if genuine and likely(chance, 0.7):
        profile = chance.choice(("linux-bridge", "linux-bridge", "ovs", "ovs-strict"))
    elif likely(chance, 0.06):
        profile = chance.choice(GENUINE)
        settings["emulated"] = "on"
    settings = {"profile": profile, **settings}
    is_genuine = profile in GENUINE and "emulated" not in settings
    if network.vlans:
        settings["vlans"] = list(network.vlans)
        if profile.startswith("linux-"):  # the steps treat each VLAN as a separate switch
            settings["vlan_snooping"] = "on"
    if likely(chance, 0.85):
        settings["snooping"] = "on" if likely(chance, 0.85) else "off"
    if profile.startswith("vmware") or likely(chance, 0.7):
        settings["membership_interval"] = f"{chance.choice((40, 60, 80, 100, 130, 260))}s"
    if profile not in ("ovs", "ovs-strict"):
        settings["last_member_interval"] = "10s"
    if not is_genuine and not profile.startswith("ovs"):
        settings |= _draw_habits(chance)
    elif profile == "linux-bridge" and likely(chance, 0.2):
        settings["source_filtering"] = "on"
    elif profile != "linux-bridge" and likely(chance, 0.3):
        settings["unregistered"] = chance.choice(("flood", "router-ports"))
    if network.ipv6 and profile not in GENUINE:
        settings["mld"] = _draw_mld(chance)
    return settings


def _draw_habits(chance: Random) -> dict[str, Any]:
    """Settings that every emulated switch takes, a few of them at a time."""
    drawn: dict[str, Any] = {}
    choices: tuple[tuple[str, tuple[Value, ...]], ...] = (
        ("unregistered", ("flood", "router-ports", "drop")),
        ("router_port_interval", ("50s", "90s", "0")),
        ("fast_leave", ("on",)),
        ("lookup", ("mac",)),
        ("source_filtering", ("on",)),
        ("any_source_in_ssm", ("off",)),
        ("report_suppression", ("on",)),
        ("relay_reports_to", ("all", "router-ports")),
        ("relay_records_to", ("all", "router-ports")),
        ("learn_router_from_pim", ("on",)),
        ("most_groups", (1, 2)),
        ("above_most_groups", ("refuse", "snooping-off")),
        ("on_topology_change", ("flood", "query", "solicit")),
        ("checks", (["router-alert"], ["hops"], ["destination"], ["router-alert", "hops"])),
    )
    for key, values in choices:
        if likely(chance, 0.09):
            drawn[key] = chance.choice(values)
    return drawn


def _draw_mld(chance: Random) -> dict[str, Any]:
    drawn: dict[str, Any] = {
        "snooping": "on" if likely(chance, 0.8) else "off",
        "last_member_interval": "10s",
    }
    if likely(chance, 0.7):
        drawn["membership_interval"] = f"{chance.choice((40, 60, 100, 260))}s"
    if drawn["snooping"] == "on" and likely(chance, 0.35):
        drawn["querier"] = {"version": chance.choice((1, 2)), **_draw_times(chance)}
        if likely(chance, 0.15):
            drawn["querier"]["address"] = "::"
    if likely(chance, 0.2):
        drawn["source_filtering"] = "on"
    return drawn


def _draw_times(chance: Random) -> dict[str, Any]:
    """How often a querier asks."""
    interval_s = chance.choice((20, 30, 40, 60, 125))
    times: dict[str, Any] = {"query_interval": f"{interval_s}s", "max_response": "10s"}
    if likely(chance, 0.3):
        times["robustness"] = chance.choice((1, 2, 3))
    if likely(chance, 0.3):
        times["startup_interval"] = f"{chance.choice((10, 20))}s"
        times["startup_count"] = chance.choice((0, 1, 2, 3))
    if likely(chance, 0.3):
        times["other_querier_interval"] = f"{chance.choice((45, 70, 110))}s"
    if likely(chance, 0.1):
        times["start_delay"] = f"{chance.choice((15, 40))}s"
    return times


def _give_querier(chance: Random, network: Network, name: str) -> None:
    """A querier on a switch, from an address or none."""
    kind = network.genuine(name)
    if kind in ("ovs", "ovs-strict") or network.profile(name) in ("ovs", "ovs-strict"):
        return
    if kind == "linux-bridge":
        # The kernel's bridge holds no interval under a second.
        querier: dict[str, Any] = {
            "version": max(2, chance.choice(network.versions)),
            "query_interval": f"{chance.choice((100, 125))}s",
            "startup_interval": "100s",
            "max_response": "10s",
        }
    else:
        querier = {"version": chance.choice(network.versions), **_draw_times(chance)}
    address = chance.choice(("", "", "", "0.0.0.0", "own"))
    if address == "own" or (kind and not address):
        address = f"10.77.254.{chance.randrange(1, 250)}"
    if address:
        querier["address"] = address
    network.switches[name]["querier"] = querier


def _make_queriers_wrong(chance: Random, network: Network) -> None:
    """Faults of queriers: they yield to nobody, take others for forged, or lack the Router Alert option."""
    emulated = {name: one for name, one in network.switches.items() if not network.genuine(name)}
    for settings in (*emulated.values(), *network.routers.values(), *network.nodes.values()):
        for querier in (settings.get("querier"), settings.get("mld_querier")):
            if not isinstance(querier, dict) or not likely(chance, 0.25):
                continue
            doubts = ["without-router-alert", "ttl"]
            has_address = querier.get("address") != "0.0.0.0" and settings.get("profile") != "linux-bridge"
            if querier is settings.get("querier") and has_address:
                doubts.append("off-subnet")
            fault = chance.choice(("yields", "yields", "router_alert", "ignores_queries"))
            querier[fault] = some(chance, doubts, 1, 2) if fault == "ignores_queries" else "off"


def _settle_ports(chance: Random, network: Network) -> None:
    """What an administrator sets for single ports, and switches that read or pass on less than others."""
    for name, settings in network.switches.items():
        own = [node for node, one in network.nodes.items() if one["on"] == name]
        if not own or settings["profile"] in ("ovs", "ovs-strict") or not likely(chance, 0.35):
            continue
        groups = _GROUPS[:2]
        refusable = (*groups, "239.192.0.0/16")
        if likely(chance, 0.4):
            settings["static_groups"] = {chance.choice(groups): some(chance, own, 1, 2)}
        if likely(chance, 0.3):
            settings["no_unregistered_ports"] = some(chance, own, 1, 2)
        if network.genuine(name):
            continue
        if likely(chance, 0.3):
            settings["refused_groups"] = {chance.choice(refusable): some(chance, own, 1, 2)}
        if likely(chance, 0.3):
            settings["group_queries"] = "off"
        querier = settings.get("querier")
        if likely(chance, 0.25) and not (isinstance(querier, dict) and querier.get("version") == 3):
            settings["newest_version"] = 2


# --- hosts --------------------------------------------------------------------------------------------------


def _draw_hosts(chance: Random, network: Network, asking: str, max_nodes: int) -> None:
    switches = list(network.switches)
    for number in range(1, chance.randrange(3, max_nodes + 2)):
        settings: dict[str, Any] = {"on": chance.choice(switches)}
        if network.vlans:
            settings["vlan"] = chance.choice(network.vlans)
        drawn = chance.random()
        if network.versions == _ONLY_MACHINES or drawn < 0.2:
            settings["host"] = _draw_host(chance)
        elif drawn < 0.4:
            settings["igmp_version"] = chance.choice((1, 2, 2) if network.versions == _ONLY_2 else (2, 2, 3))
        if network.ipv6 and "host" not in settings and likely(chance, 0.15):
            settings["mld_version"] = chance.choice((1, 2))
        network.nodes[f"n{number}"] = settings
    if asking in ("node", "several") and network.versions != _ONLY_MACHINES:
        name = chance.choice(list(network.nodes))
        network.nodes[name].pop("host", None)
        network.nodes[name]["querier"] = {"version": chance.choice(network.versions), **_draw_times(chance)}
    if asking in ("router", "several"):
        for number in range(1, chance.choice((2, 2, 3))):
            network.routers[f"r{number}"] = _draw_router(chance, network)


def _draw_router(chance: Random, network: Network) -> dict[str, Any]:
    settings: dict[str, Any] = {"on": chance.choice(list(network.switches))}
    if network.vlans:
        settings["vlan"] = chance.choice(network.vlans)
    settings["querier"] = {"version": chance.choice(network.versions), **_draw_times(chance)}
    if likely(chance, 0.12):
        settings["querier"]["address"] = chance.choice(("0.0.0.0", "10.77.0.250", "10.99.0.1"))
    if network.ipv6 and likely(chance, 0.7):
        settings["mld_querier"] = {"version": chance.choice((1, 2)), **_draw_times(chance)}
    return settings


def _draw_host(chance: Random) -> dict[str, Any]:
    """A host of the harness's own, without a fault or with one or two."""
    if likely(chance, 0.1):
        return {"reports": "off"}
    host: dict[str, Any] = {}
    if likely(chance, 0.4):
        host["version"] = chance.choice((1, 2, 3))
    if not likely(chance, 0.12):
        faults = _FAULTS_OF_ANSWERS + _FAULTS
    else:
        host["answers_queries"] = "off"
        faults = _FAULTS
    for key, values in faults:
        if likely(chance, 0.12):
            host[key] = chance.choice(values)
    return host


# --- traffic ------------------------------------------------------------------------------------------------


def _draw_traffic(chance: Random, network: Network) -> None:
    nodes = list(network.nodes)
    used: set[str] = set()
    for number in range(1, chance.choice((2, 3, 3, 4))):
        groups = _GROUPS6 if network.ipv6 and likely(chance, 0.6) else _GROUPS
        group = chance.choice(groups)
        senders = some(chance, nodes, 1, 3)
        stream: dict[str, Any] = {"group": group, "senders": senders}
        if likely(chance, 0.7):
            stream["receivers"] = some(chance, nodes, 1, len(nodes))
        if group in _SSM_ONLY or likely(chance, 0.12):
            stream["source_specific"] = "on"
        stream["rate"] = "1/s" if likely(chance, 0.5) else "30/m"
        if likely(chance, 0.1):
            stream["size"] = chance.choice((64, 1000, 1472, 3000))
        if group not in used:
            used.add(group)
            network.streams[f"s{number}"] = stream
    if likely(chance, 0.3):
        mesh = some(chance, nodes, 2, 4)
        if len(mesh) > 1:
            network.streams["mesh"] = {"mesh": mesh, "group": "239.192.55.50", "interval": "2s"}
