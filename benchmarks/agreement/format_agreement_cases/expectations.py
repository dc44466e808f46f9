"""The expectations of a case, which are drawn without running it.

Most come with their opposite, so that one of the two passes whatever happens. They leave ``SETTLING_S`` after
each change, because the manual does not promise the exact time at which a change takes effect.
"""

from collections.abc import Iterator
from itertools import pairwise

from .draft import Draft, Section

SETTLING_S = 3
_MIN_PHASE_S = 6
_MARGIN_S = 0.5
"""The time before the next change at which a window ends, so that no datagram is still in transit."""


def _time(at_s: float) -> str:
    return f"{round(at_s, 2):g}s"


def draw_expectations(draft: Draft) -> Iterator[Section]:
    """Yield expectations about all traffic, for each period between two changes."""
    phases = []
    for start_s, end_s in pairwise(draft.change_times_s):
        if end_s - start_s >= _MIN_PHASE_S:
            phases.append((start_s, end_s - _MARGIN_S))
    for name, entry in draft.traffic.items():
        if name == "tool":
            yield from _about_tool(draft, entry)
        elif name == "ring":
            yield from _about_cluster(draft, entry, phases)
        elif name != "source":
            for phase in phases:
                yield from _about_stream(draft, name, *phase)
    if "ring" not in draft.traffic:
        yield from _about_protocol(draft, *draft.rng.choice(phases))


def _about_stream(draft: Draft, name: str, start_s: float, end_s: float) -> Iterator[Section]:
    rng, entry = draft.rng, draft.traffic[name]
    window = {rng.choice(("from", "after")): _time(start_s + SETTLING_S), "until": _time(end_s)}
    sender = rng.choice(entry.get("senders") or entry["mesh"])
    others = [host for host in entry.get("mesh", draft.hosts) if host != sender]
    selection = dict(window)
    if "mesh" in entry:
        selection["by"] = rng.choice(("multicast", "unicast", "unicast"))
    if "groups" in entry:
        selection["groups"] = rng.choice(("239.192.1.1", "239.192.1.3"))
    pair = selection | {"senders": sender, "to": rng.choice(others)}
    yield {"deliver": name, **selection, "result": "all"}
    yield {"deliver": name, **pair, "result": "all"}
    yield {"deliver": name, **pair, "result": "none"}
    whole_run = {key: value for key, value in pair.items() if key not in {"from", "after"}}
    yield rng.choice(
        (
            {"deliver": name, **pair, "result": {"loss": {"at_least": "5%", "at_most": "95%"}}},
            {"deliver": name, **selection, "result": {"matrix": {sender: others}}},
            {"stops": name, **whole_run, "between": [_time(max(0, start_s - 3)), _time(end_s - 3)]},
            {"heals": name, **pair, "within": _time((end_s - start_s) / 4)},
            {"silence": name, **whole_run, rng.choice(("at_most", "at_least")): "6500ms"},
            {"load": "non-members", "stream": name, **window, "at_most": "0%"},
            {"load": "non-members", "stream": name, **window, "at_least": "90%"},
        )
    )


def _about_protocol(draft: Draft, start_s: float, end_s: float) -> Iterator[Section]:
    """Yield expectations about snooping tables, queriers and queries."""
    rng = draft.rng
    prefix = "mld_" if draft.has_ipv6 else ""
    switch = draft.any_switch()
    if "vlans" in draft.network["switches"][switch]:
        switch += ".10"
    tables = {"switch": switch, "at": _time(end_s)}
    yield tables | {f"{prefix}querier": "none"}
    yield tables | {f"{prefix}router_ports": rng.choice(("none", "none", "sw1"))}
    yield tables | {"groups": {draft.group: rng.choice(("none", draft.some_hosts()))}}
    queries = {"queries": draft.any_host(), "from": _time(start_s + SETTLING_S)}
    queries |= {"protocol": "mld" if draft.has_ipv6 else "igmp"}
    queries |= draft.pick({"version": (2,), "source": (switch,), "group": (draft.group,)}, 0.2)
    yield queries | {"count": 0}
    yield queries | {"count": {"at_least": 1}}
    for name, host in (draft.network["nodes"] | draft.network.get("routers", {})).items():
        if f"{prefix}querier" in host:
            address = "fe80::1" if draft.has_ipv6 else "10.77.254.1"
            yield {"router": name, "at": _time(end_s), f"{prefix}querier": rng.choice(("none", address))}


def _about_tool(draft: Draft, entry: Section) -> Iterator[Section]:
    if "discovery" in entry:
        for host in draft.hosts:
            yield {"found": "tool", "by": host, "others": "all", "within": "5s"}
            yield {"found": "tool", "by": host, "others": "none"}
        return
    yield {"reports": "tool", "exit": 0}
    statistics = {
        "duplicates": (0, {"at_least": 1}),
        "first": ({"at_most": 3},),
        "last": (["5s", "30s"],),
        "distance": (0, 1),
        "size": ({"at_most": 500}, {"at_least": 500}),
    }
    for cast in ("broadcast" if entry.get("mode") == "ipbc" else "multicast", "unicast"):
        subject = {"reports": "tool", "by": cast} | draft.pick(
            {"to": draft.hosts, "senders": draft.hosts}, 0.15
        )
        yield subject | {"loss": {"at_most": "30%"}}
        yield subject | {"loss": {"at_least": "70%"}}
        for key, value in draft.pick(statistics, 0.5).items():
            yield subject | {key: value}


def _about_cluster(draft: Draft, entry: Section, phases: list[tuple[float, float]]) -> Iterator[Section]:
    config = entry.get("config", "")
    for start_s, end_s in phases:
        state = {"cluster": "ring", "at": _time(end_s)}
        choices = {"ring": ["whole", "split"], "quorate": ["all", "none"]}
        if entry.get("transport") == "knet" or "transport: knet" in config:
            choices["links"] = ["up", "down"]
        if "quorum_device" in entry or "device {" in config:
            choices["device_vote"] = ["all", "missing"]
        if start_s:
            for host in draft.hosts:
                choices["quorate"].append([other for other in draft.hosts if other != host])
            host = draft.any_host()
            choices["ring"].append({host: [host]})
        opens = draft.rng.choice(("from", "after"))
        throughout = {"cluster": "ring", opens: _time((start_s + end_s) / 2), "until": _time(end_s)}
        for key, values in choices.items():
            for value in values:
                yield state | {key: value}
            yield throughout | {key: draft.rng.choice(values)}
        period = state | {"since": _time(max(start_s - _MARGIN_S, 5))}
        yield period | {"new_rings": 0}
        yield period | {"new_rings": {"at_least": 1}}
        yield period | {"longest_pause": {"at_most": draft.rng.choice(("4s", "15s"))}}
        yield period | {"longest_pause": {"at_least": "4s"}}
    if "fencing" in entry:
        for fenced in ("none", *draft.hosts):
            yield {"cluster": "ring", "at": _time(phases[-1][1]), "fenced": fenced}
    for cast in ("multicast", "unicast", "broadcast"):
        yield {"reports": "ring", "by": cast, "loss": {"at_most": "20%"}}
