"""Settings and faults that can be added to any network."""

from .draft import GROUP6, ON_OFF, PORT, Draft, Section
from .filters import draw_firewall

_IMPAIRMENTS = (
    {"loss": "100%"},
    {"loss": "3%"},
    {"loss": "30%"},
    {"corrupt": "100%"},
    {"duplicate": "100%"},
    {"delay": "40ms"},
    {"delay": "20ms", "jitter": "10ms"},
    {"delay": "20ms", "reorder": "25%"},
    {"rate": "1Mbit/s", "queue": 8000},
)
_FRAMES = {"only": ("multicast", "unicast", "igmp", "last-hop"), "larger_than": (1200,)}


def _draw_impairment(draft: Draft) -> Section:
    return draft.rng.choice(_IMPAIRMENTS) | draft.pick(_FRAMES, 0.25)


def _draw_direction(draft: Draft) -> Section:
    sender, receiver = draft.rng.sample(draft.rng.choice(draft.links), 2)
    return draft.rng.choice(({"between": [sender, receiver]}, {"from": sender, "to": receiver}))


def _add_fault(draft: Draft, start: Section, end: Section) -> None:
    if draft.likely(0.6):
        draft.add_steps(start, end)
    else:
        draft.add_steps(start)


def firewall(draft: Draft) -> None:
    chain = draft.rng.choice(("INPUT", "INPUT", "OUTPUT"))
    draft.network["nodes"][draft.any_host()]["firewall"] = draw_firewall(draft, chain)


def _change_interface(draft: Draft, name: str, device: Section) -> None:
    impairment = _draw_impairment(draft) | draft.pick({"from": (name,)}, 0.5)
    device |= draft.pick({"mtu": (1300, 9000), "port_mtu": (1300, 9000), "impair": (impairment,)}, 0.4)
    if draft.has_ipv6:
        device["address6"] = f"fd77::99:{draft.rng.randrange(1, 9999)}"
    if draft.likely(0.25):
        device["starts"] = f"{draft.reserve_time()}s"
    elif draft.likely(0.3):
        device["port"] = "down"
        draft.add_steps({"link_up": name})


def node_interface(draft: Draft) -> None:
    name = draft.any_host()
    _change_interface(draft, name, draft.network["nodes"][name])


def querying_router(draft: Draft) -> None:
    querier = {"query_interval": "8s", "max_response": "1s"}
    router = {"on": draft.any_switch(), "querier": querier} | draft.pick({"address": ("10.77.0.240",)})
    draft.network.setdefault("routers", {})["r9"] = router
    _change_interface(draft, "r9", router)


def querying_node(draft: Draft) -> None:
    name = draft.any_host()
    key = "mld_querier" if draft.has_ipv6 else "querier"
    querier = {"query_interval": "8s", "max_response": "1s"}
    address = "fe80::1" if draft.has_ipv6 else "10.77.0.241"
    querier |= draft.pick({"version": (1, 2), "ignores_queries": (["ttl"],), "address": (address,)}, 0.5)
    querier |= draft.pick({"yields": ("off",), "router_alert": ("off",), "start_delay": ("4s",)}, 0.2)
    draft.network["nodes"][name][key] = querier
    _add_fault(draft, {f"stop_{key}": name}, {f"start_{key}": name})


def host_stack(draft: Draft) -> None:
    node = draft.network["nodes"][draft.any_host()]
    if draft.likely(0.5):
        node |= draft.pick({"igmp_version": (1, 2), "mld_version": (1,), "igmp_max_memberships": (1, 2)}, 0.5)
    else:
        faults = {"mld_version": (1, 2), "leaves": ("off",), "ttl": (2,), "reports_to": ("224.0.0.2",)}
        node["host"] = draft.pick(faults | {"router_alert": ("off",), "answers_queries": ("off",)})


def snooping_settings(draft: Draft) -> None:
    """Change a switch from the start or in a step, for IGMP or for MLD."""
    name = draft.any_switch()
    switch = draft.network["switches"][name]
    ports = [draft.rng.choice(("p1", "p2"))]
    choices = {
        "membership_interval": ("15s", "25s"),
        "last_member_count": (1, 3),
        "router_ports": (ports,),
        "fast_leave_ports": (ports,),
        "no_unregistered_ports": (ports,),
        "static_groups": ({draft.group: ports},),
    }
    is_native = switch["profile"] == "linux-bridge"
    if not is_native:
        choices |= {
            "refused_groups": ({draft.group: ports},),
            "most_groups_per_port": (1, 2),
            "floods_link_groups": ON_OFF,
            "group_queries": ("off",),
            "newest_version": (2,),
            "topology_change_queries": (1, 3),
        }
    settings = {"snooping": "on"} | draft.pick(choices)
    if draft.has_ipv6 and not is_native:
        settings = {"mld": settings | draft.pick({"querier": ("on",)}, 0.5)}
    if draft.likely(0.5):
        switch |= settings
    else:
        draft.add_steps({"set": {"switch": name, **settings}})


def switch_limits(draft: Draft) -> None:
    limit = draft.rng.choice(({"mtu": 1300}, {"storm_control": draft.rng.choice(("0/s", "5/s", "500/s"))}))
    draft.network["switches"][draft.any_switch()] |= limit


def forged_packet(draft: Draft) -> None:
    rng = draft.rng
    source = "fd77::1" if draft.has_ipv6 else "10.77.0.1"
    newest = {"version": 2 if draft.has_ipv6 else 3, "sources": [source]}
    kind = rng.choice(("query", "report", "leave"))
    packet = {"group": draft.group}
    if kind == "query" and draft.likely(0.4):
        packet = {"protocol": "mld" if draft.group == GROUP6 else "igmp"}
    elif kind != "leave" and draft.likely(0.7):
        packet |= newest
        if kind == "report":
            records = ("is-include", "is-exclude", "to-include", "to-exclude", "allow", "block")
            packet["record"] = rng.choice(records)
    all_hosts = "ff02::1" if draft.has_ipv6 else "224.0.0.1"
    packet |= draft.pick({"mac": ("02:00:00:00:99:01",), "destination": (all_hosts,), "ttl": (2,)})
    packet |= draft.pick({"router_alert": ("off",)}, 0.2)
    repeats = ({}, {"every": "4s", "times": 2}, {"every": "9s", "until": f"{draft.duration_s:g}s"})
    draft.add_steps({"forge": {"node": draft.any_host(), kind: packet, **rng.choice(repeats)}})


def membership(draft: Draft) -> None:
    member = {"node": draft.any_host(), "stream": next(iter(draft.traffic))}
    _add_fault(draft, {"leave": member}, {"join": member})


def impaired_link(draft: Draft) -> None:
    direction = _draw_direction(draft)
    link = direction.get("between") or list(direction.values())
    _add_fault(draft, {"impair": direction | _draw_impairment(draft)}, {"repair": link})


def silent_link(draft: Draft) -> None:
    frames = _draw_direction(draft) | draft.pick(_FRAMES)
    _add_fault(draft, {"silence": frames}, {"restore": frames})


def lost_fragments(draft: Draft) -> None:
    """Lose fragments of a stream until the receiver's reassembly memory is almost or entirely full."""
    sender, receiver = draft.rng.sample(draft.hosts, 2)
    stream = {"group": "ff15::66" if draft.has_ipv6 else "239.192.66.1", "port": 5600, "ttl": draft.ttl}
    stream |= {"senders": [sender], "receivers": [receiver], "size": 60000}
    draft.traffic["large"] = stream | {"rate": draft.rng.choice(("1/s", "5/s"))}
    draft.network["nodes"][receiver]["impair"] = {"loss": "10%", "larger_than": 1200}
    draft.add_steps({"repair": receiver})


def lost_carrier(draft: Draft) -> None:
    link = draft.rng.choice(draft.links)
    if draft.likely(0.4):
        draft.add_steps({"flap": {"link": link, "down": "400ms", "up": "500ms", "times": 2}})
    else:
        _add_fault(draft, {"link_down": link}, {"link_up": link})


def partition(draft: Draft) -> None:
    first, *others = draft.rng.sample(draft.hosts, len(draft.hosts))
    sides = ({"between": [first, others]}, {"between": [first, others[0]]}, {"from": first, "to": others})
    packets = draft.rng.choice(({}, {}, {"protocol": "udp"}, {"protocol": "udp", "port": PORT}))
    _add_fault(draft, {"partition": draft.rng.choice(sides) | packets, "name": "cut"}, {"heal": "cut"})


def node_fault(draft: Draft) -> None:
    host = draft.any_host()
    if draft.likely(0.25):
        draft.add_steps({"restart_node": host})
    else:
        start, end = draft.rng.choice((("crash", "boot"), ("shutdown", "boot"), ("pause", "resume")))
        _add_fault(draft, {start: host}, {end: host})


def interface_fault(draft: Draft) -> None:
    """Take an interface down or remove its addresses, sometimes from the start or until a boot."""
    host = draft.any_host()
    interface = draft.rng.choice(
        [host, *(f"{host}.{nic}" for nic in draft.network["nodes"][host].get("nics", ()))]
    )
    start, end = draft.rng.choice((("interface_down", "interface_up"), ("remove_address", "add_address")))
    if draft.likely(0.15):
        draft.timeline.append({"at": "0s", start: interface})
        draft.add_steps({end: interface})
    elif draft.likely(0.1):
        draft.add_steps({start: interface}, {"crash": host}, {"boot": host})
    else:
        _add_fault(draft, {start: interface}, {end: interface})


def switch_fault(draft: Draft) -> None:
    switch = draft.any_switch()
    if draft.likely(0.4):
        draft.add_steps({"restart_switch": switch})
    else:
        _add_fault(draft, {"power_off": switch}, {"power_on": switch})


def cluster_restart(draft: Draft) -> None:
    host = draft.any_host()
    if draft.likely(0.4):
        draft.add_steps({"restart_corosync": host})
    else:
        _add_fault(draft, {"stop_corosync": host}, {"start_corosync": host})


_SETTINGS = (firewall, firewall, node_interface, snooping_settings, switch_limits)
_FAULTS = (impaired_link, impaired_link, silent_link, lost_carrier, partition, node_fault, switch_fault)
_INTERFACE_FAULTS = (interface_fault,) * 5
FOR_STREAMS = (
    (*_SETTINGS, snooping_settings, host_stack, host_stack, querying_router, querying_router),
    (forged_packet, membership, querying_node),
    (*_FAULTS, *_FAULTS, lost_fragments, *_INTERFACE_FAULTS),
)
"""A case has at most one feature from each group."""
FOR_CLUSTERS = (_SETTINGS, (*_FAULTS, node_fault, cluster_restart, *_INTERFACE_FAULTS))
