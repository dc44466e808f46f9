"""Draw a Linux bridge with settings other than the defaults, and with several members behind one port."""

from dataclasses import dataclass, field
from random import Random

from .drafts import DURATION_S, GROUPS, Pair, Section, TimedStep, as_timeline, scenario

_MEMBERS = ("rx1", "rx2", "rx3")


@dataclass(slots=True)
class _Draft:
    rng: Random
    ip_version: int
    bridge: Section
    querier: Section
    """The settings of the querier, which is either the bridge or the router r1."""
    desk: Section
    """The switch of rx1 and rx2."""
    nodes: Section
    feed: Section
    is_bridge_querier: bool
    uplink: Section = field(default_factory=lambda: {"between": ["br0", "desk"]})
    routers: Section = field(default_factory=dict)
    steps: list[TimedStep] = field(default_factory=list)

    @property
    def querier_key(self) -> str:
        return "querier" if self.ip_version == 4 else "mld_querier"

    @property
    def records_version(self) -> int:
        return 3 if self.ip_version == 4 else 2

    def leave(self, at_s: int) -> None:
        if not any("leave" in step for _, step in self.steps):
            self.steps.append((at_s, {"leave": {"node": "rx2", "stream": "feed"}}))


def _start_link_late(draft: _Draft) -> None:
    at_s = draft.rng.randint(40, 110)
    if draft.rng.random() < 0.5:
        draft.nodes["late"] = {"on": "br0", "starts": f"{at_s}.4s"}
    else:
        draft.uplink["state"] = "down"
        draft.steps.append((at_s, {"link_up": ["br0", "desk"]}))


def _leave_with_dead_querier(draft: _Draft) -> None:
    at_s = draft.rng.randint(40, 110)
    stop = {"stop_querier": "br0"} if draft.is_bridge_querier else {f"stop_{draft.querier_key}": "r1"}
    draft.steps.append((at_s, stop))
    draft.leave(at_s + draft.rng.randint(5, 40))


def _leave_fast(draft: _Draft) -> None:
    draft.bridge["fast_leave"] = "on"
    draft.leave(draft.rng.randint(40, 110))


def _change_query_fields(draft: _Draft) -> None:
    """Set a field that queries announce, and add a standby querier that adopts it."""
    rng = draft.rng
    draft.querier |= rng.choice(
        ({"max_response": "20s"}, {"max_response": "25s"}, {"query_interval": "150s"})
    )
    if rng.random() < 0.3:
        draft.querier["robustness"] = rng.choice((1, 4))
    if rng.random() < 0.5:
        draft.routers["r2"] = {"on": "desk", draft.querier_key: {"version": draft.records_version}}


def _add_sources(draft: _Draft) -> None:
    """Add senders up to about the 32 sources that the kernel stores for a port."""
    count = draft.rng.choice((9, 31, 34)) if draft.ip_version == 6 else 9
    draft.nodes["src"]["count"] = count
    draft.feed |= {"group": GROUPS[draft.ip_version, True], "source_specific": True}
    draft.feed["receivers"] = ["rx2", "rx3"]


def _limit_table(draft: _Draft) -> None:
    draft.bridge["most_groups"] = draft.rng.choice((8, 16, 32))


def _flap_other_vlan(draft: _Draft) -> None:
    draft.bridge |= {"vlans": [1, 10], "vlan_snooping": draft.rng.choice(("on", "off"))}
    draft.nodes["other"] = {"on": "br0.10"}
    draft.steps.append((draft.rng.randint(40, 220), {"link_down": "other"}))


_FEATURES = (
    _start_link_late,
    _leave_with_dead_querier,
    _leave_fast,
    _change_query_fields,
    _add_sources,
    _limit_table,
    _flap_other_vlan,
)


def draw_bridge(rng: Random) -> Pair:
    """Return one scenario for both sides. It has two of the features, and a late loss of memberships."""
    ip_version = rng.choice((4, 6))
    draft = _Draft(
        rng,
        ip_version,
        bridge={"profile": "linux-bridge"},
        querier={},
        desk=rng.choice(({"profile": "unmanaged"}, {"profile": "class-c", "mld": {"snooping": "on"}})),
        nodes={"src": {"on": "br0"}, "rx1": {"on": "desk"}, "rx2": {"on": "desk"}, "rx3": {"on": "br0"}},
        feed={"group": GROUPS[ip_version, False], "senders": "src", "receivers": list(_MEMBERS)},
        is_bridge_querier=rng.random() < 0.6,
    )
    draft.nodes["idle"] = {"on": "br0"}
    for add in rng.sample(_FEATURES, 2):
        add(draft)
    has_records = rng.random() < 0.8
    if draft.is_bridge_querier:
        draft.bridge["querier"] = {
            "version": 3 if has_records else 2,
            "address": "10.77.0.1",
            **draft.querier,
        }
    else:
        version = draft.records_version if has_records else draft.records_version - 1
        draft.routers["r1"] = {"on": "br0", draft.querier_key: {"version": version, **draft.querier}}
        draft.bridge["source_filtering"] = "on" if has_records else "off"
    if draft.desk["profile"] != "unmanaged":
        draft.steps.append((rng.randint(130, 300), {"restart_switch": "desk"}))
    if "vlans" in draft.bridge:
        draft.uplink["between"] = ["br0.1", "desk"]
        for device in (*draft.nodes.values(), *draft.routers.values()):
            if device["on"] == "br0":
                device["on"] = "br0.1"
    network = {
        "switches": {"br0": draft.bridge, "desk": draft.desk},
        "routers": draft.routers,
        "nodes": draft.nodes,
        "links": [draft.uplink],
    }
    drawn = scenario(DURATION_S, network, draft.feed, as_timeline(draft.steps))
    return drawn, drawn
