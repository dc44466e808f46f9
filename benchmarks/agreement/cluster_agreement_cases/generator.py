"""Generate a cluster, its corosync.conf and a fault from a seed.

The nodes are spread over two switches, sw1 and sw2, that a trunk connects. A second kronosnet link and the
quorum device use a separate switch, sw3. The configuration is embedded as text, so the real corosync and the
harness each interpret it themselves.
"""

from collections.abc import Callable
from dataclasses import dataclass, field
from random import Random
from typing import Any

TRANSPORTS = ("udp", "udpu", "knet")
ARBITER = "arbiter"
_SIZES = (2, 2, 3, 3, 3, 4, 4, 5, 6)
_TIMERS: tuple[dict[str, int], ...] = (
    {},
    {},
    {"token_coefficient": 125},
    {"token": 1000},
    {"token": 2000, "token_coefficient": 250},
    {"token": 2000, "consensus": 6000},
    {"token": 5000, "token_coefficient": 0},
)
_KNET_SETTLED_S = 16.0
"""Kronosnet extends its ping timeout during the first ten seconds after the start."""
_SETTLED_S = 7.0
_DEVICE_WAIT_S = 16.0
"""The time that qnetd needs to drop a silent client, with a margin."""
_WINDOW_S = 3.0


@dataclass(frozen=True, slots=True, kw_only=True)
class Case:
    """A scenario, and the times of the events after which the two runs are compared."""

    seed: int
    transport: str
    fault: str
    options: list[str]
    is_random: bool
    steps_s: list[float]
    end_s: float
    scenario: dict[str, Any]


@dataclass(slots=True, kw_only=True)
class _Draft:
    """A case under construction. ``now_s`` is the time of the next step."""

    rng: Random
    transport: str
    nodes: list[str]
    on_first_switch: int
    totem: dict[str, Any] = field(default_factory=dict)
    links: list[dict[str, Any]] = field(default_factory=lambda: [{}])
    quorum: dict[str, Any] = field(default_factory=dict)
    votes: dict[str, int] = field(default_factory=dict)
    entry: dict[str, Any] = field(default_factory=dict)
    options: list[str] = field(default_factory=list)
    timeline: list[dict[str, Any]] = field(default_factory=list)
    steps_s: list[float] = field(default_factory=list)
    now_s: float = 0.0

    @property
    def token_s(self) -> float:
        coefficient = self.totem.get("token_coefficient", 650)
        return (self.totem.get("token", 3000) + (len(self.nodes) - 2) * coefficient) / 1000

    @property
    def detection_s(self) -> float:
        """The time after which the other nodes drop a silent node."""
        return self.token_s + self.totem.get("consensus", 1200 * self.token_s) / 1000

    def switch(self, node: str) -> str:
        return "sw1" if self.nodes.index(node) < self.on_first_switch else "sw2"

    def any_cable(self) -> list[str]:
        node = self.rng.choice(self.nodes)
        return [node, self.switch(node)]

    def step(self, **action: Any) -> None:
        at_s = round(self.now_s, 2)
        if action:
            self.timeline.append({"at": f"{at_s}s", **action})
        if at_s not in self.steps_s:
            self.steps_s.append(at_s)

    def settle(self, detections: float = 1.3) -> None:
        """Leave time for the cluster to reach its new state."""
        self.now_s += detections * self.detection_s + 5 + self.rng.random()
        self.now_s += _DEVICE_WAIT_S * ("device" in self.quorum)
        self.now_s += _WINDOW_S * ("last_man_standing" in self.quorum)

    def recover(self) -> None:
        """Leave time for separate rings to merge."""
        self.now_s += 7 + self.token_s + _WINDOW_S * ("device" in self.quorum)


# --- options ----------------------------------------------------------------------------------------------


def _choose_knet_options(draft: _Draft) -> None:
    rng = draft.rng
    if rng.random() < 0.7:
        draft.totem["secauth"] = "on"
    if rng.random() < 0.5:
        draft.totem["link_mode"] = mode = rng.choice(("passive", "passive", "active", "rr"))
        draft.links.append({"knet_link_priority": 5} if mode == "passive" and rng.random() < 0.4 else {})
        draft.options.append(f"two links ({mode})")
    if rng.random() < 0.2:
        pings = rng.choice(({"knet_ping_interval": 400, "knet_ping_timeout": 1500}, {"knet_pong_count": 1}))
        draft.links = [link | pings for link in draft.links]
        draft.options.append("ping timers")


def _choose_quorum_options(draft: _Draft) -> None:
    rng, size = draft.rng, len(draft.nodes)
    choices = ["plain", "plain", "wait_for_all", "device", "votes"]
    choices += ["two_node", "two_node"] if size == 2 else ["last_man_standing", "expected_votes"]
    choices += ["auto_tie_breaker", "device"] if size % 2 == 0 else []
    match choice := rng.choice(choices):
        case "plain":
            return
        case "votes":
            draft.votes[rng.choice(draft.nodes)] = 2
        case "expected_votes":
            draft.quorum[choice] = rng.choice((1, size + 1))
        case "last_man_standing":
            draft.quorum |= {choice: 1, "last_man_standing_window": round(_WINDOW_S * 1000)}
        case "auto_tie_breaker":
            draft.quorum |= {choice: 1, "auto_tie_breaker_node": rng.choice(("lowest", "highest"))}
        case "device":
            choice = "ffsplit" if size % 2 == 0 and rng.random() < 0.7 else "lms"
            net = {"host": "10.77.1.99", "algorithm": choice, "tls": "off"}
            net["tie_breaker"] = rng.choice(("lowest", "highest"))
            votes = {"votes": 1} if choice == "ffsplit" else {}
            draft.quorum["device"] = {"model": "net", **votes, "net": net}
        case _:
            draft.quorum[choice] = 1
    draft.options.append(choice)


# --- faults -----------------------------------------------------------------------------------------------

_TRUNK = ["sw1", "sw2"]


def _silent_cable(draft: _Draft) -> None:
    draft.step(silence={"between": draft.any_cable()})
    draft.settle()


def _unplugged(draft: _Draft) -> None:
    cable = draft.any_cable()
    draft.step(link_down=cable)
    draft.settle()
    draft.step(link_up=cable)
    draft.recover()


def _partition(draft: _Draft) -> None:
    draft.step(silence={"between": _TRUNK})
    draft.settle()
    draft.step(restore={"between": _TRUNK})
    draft.recover()


def _outage(draft: _Draft) -> None:
    cable = draft.any_cable()
    draft.step(silence={"between": cable})
    draft.now_s += draft.token_s * draft.rng.choice((0.1, 0.5, 1.5))
    draft.step(restore={"between": cable})
    draft.settle()


def _one_way(draft: _Draft, *, deaf: bool, only: dict[str, str] | None = None) -> None:
    sender, receiver = draft.any_cable()[:: -1 if deaf else 1]
    draft.step(silence={"from": sender, "to": receiver, **(only or {})})
    draft.settle(2.5)


def _multicast_blocked(draft: _Draft) -> None:
    draft.step(silence={"between": _TRUNK, "only": "multicast"})
    draft.settle(2.5)


def _delay(draft: _Draft) -> None:
    draft.step(impair={"between": draft.any_cable(), "delay": f"{draft.rng.choice((5, 50, 200))}ms"})
    draft.settle()


def _random_loss(draft: _Draft) -> None:
    draft.step(impair={"between": draft.any_cable(), "loss": f"{draft.rng.choice((1, 5, 20))}%"})
    draft.now_s += 25


def _black_hole(draft: _Draft) -> None:
    draft.entry["size"] = draft.rng.choice((200, 3000))
    draft.step(silence={"between": _TRUNK, "larger_than": 1200})
    draft.settle(2)


def _restart(draft: _Draft, how: str) -> None:
    node = draft.rng.choice(draft.nodes)
    draft.step(**{how: node})
    draft.settle(1.3 if how == "crash" else 0.2)
    draft.step(boot=node)
    draft.recover()


def _two_crashes(draft: _Draft) -> None:
    for node in draft.rng.sample(draft.nodes, 2):
        draft.step(crash=node)
        draft.settle()


def _late_start(draft: _Draft) -> None:
    draft.entry["starts"] = {draft.rng.choice(draft.nodes): f"{round(draft.now_s, 2)}s"}
    draft.step()
    draft.recover()


def _both_links(draft: _Draft) -> None:
    node, switch = draft.any_cable()
    draft.step(silence={"between": [node, switch]})
    draft.now_s += draft.token_s + 3
    draft.step(silence={"between": [f"{node}.eth1", "sw3"]})
    draft.settle()


def _device_lost(draft: _Draft) -> None:
    draft.step(silence={"between": [ARBITER, "sw3"]})
    draft.now_s += _DEVICE_WAIT_S + 6
    draft.step(silence={"between": _TRUNK})
    draft.now_s += 1.3 * draft.detection_s + 5


def _faults(draft: _Draft) -> dict[str, Callable[[_Draft], None]]:
    """Return the faults that can occur in a cluster."""
    found: dict[str, Callable[[_Draft], None]] = {
        "silent cable": _silent_cable,
        "unplugged": _unplugged,
        "partition": _partition,
        "outage": _outage,
        "deaf": lambda draft: _one_way(draft, deaf=True),
        "mute": lambda draft: _one_way(draft, deaf=False),
        "delay": _delay,
        "random loss": _random_loss,
        "black hole": _black_hole,
        "crash": lambda draft: _restart(draft, "crash"),
        "shutdown": lambda draft: _restart(draft, "shutdown"),
        "late start": _late_start,
    }
    if len(draft.nodes) > 2:
        found["two crashes"] = _two_crashes
    if draft.transport == "udp":
        found["multicast blocked"] = _multicast_blocked
        found["multicast one way"] = lambda draft: _one_way(
            draft, deaf=draft.rng.random() < 0.5, only={"only": "multicast"}
        )
    if len(draft.links) > 1 or "device" in draft.quorum:
        found["both cables"] = _both_links
    if "device" in draft.quorum:
        found["device lost"] = _device_lost
    return found


# --- the scenario -----------------------------------------------------------------------------------------


def generate(seed: int) -> Case:
    """Return the case for a seed. Consecutive seeds cycle through the transports."""
    rng = Random(f"cluster agreement {seed}")
    size = rng.choice(_SIZES)
    draft = _Draft(
        rng=rng,
        transport=TRANSPORTS[seed % len(TRANSPORTS)],
        nodes=[f"n{number}" for number in range(1, size + 1)],
        on_first_switch=rng.choice((size // 2, rng.randrange(1, size))),
        totem=dict(rng.choice(_TIMERS)),
    )
    draft.options += [f"{size} nodes", f"token {draft.token_s:g} s"]
    if draft.transport == "knet":
        _choose_knet_options(draft)
    _choose_quorum_options(draft)
    draft.now_s = (_KNET_SETTLED_S if draft.transport == "knet" else _SETTLED_S) + rng.random()
    draft.now_s += _WINDOW_S * ("device" in draft.quorum)
    name, add_fault = rng.choice(list(_faults(draft).items()))
    add_fault(draft)
    end_s = round(draft.now_s, 1)
    return Case(
        seed=seed,
        transport=draft.transport,
        fault=name,
        options=draft.options,
        is_random=add_fault is _random_loss,
        steps_s=draft.steps_s,
        end_s=end_s,
        scenario={
            "scenario": f"Generated cluster {seed}",
            "source": "benchmark",
            "speed": 1,
            "duration": f"{end_s + 0.5:g}s",
            "network": _network(draft),
            "traffic": {"ring": {"corosync": draft.nodes, "config": _config(draft), **draft.entry}},
            "timeline": draft.timeline,
            "expect": [{"cluster": "ring", "at": f"{end_s}s", "ring": "whole"}],
        },
    )


def _network(draft: _Draft) -> dict[str, Any]:
    has_second = len(draft.links) > 1 or "device" in draft.quorum
    nodes: dict[str, Any] = {}
    for number, node in enumerate(draft.nodes, 1):
        first = {"on": draft.switch(node), "address": f"10.77.0.{number}"}
        second = {"on": "sw3", "address": f"10.77.1.{number}"}
        nodes[node] = {"nics": {"eth0": first, "eth1": second}} if has_second else first
    if "device" in draft.quorum:
        nodes[ARBITER] = {"on": "sw3", "address": draft.quorum["device"]["net"]["host"]}
    switches = {"sw": {"count": 3 if has_second else 2, "profile": "class-d"}}
    return {"switches": switches, "links": [{"between": _TRUNK}], "nodes": nodes}


def _config(draft: _Draft) -> str:
    size = len(draft.nodes)
    ids = draft.rng.sample(range(1, 20), size) if draft.rng.random() < 0.25 else range(1, size + 1)
    nodes = [
        {
            "name": node,
            "nodeid": node_id,
            "quorum_votes": draft.votes.get(node, 1),
            **{f"ring{link}_addr": f"10.77.{link}.{number}" for link in range(len(draft.links))},
        }
        for number, (node, node_id) in enumerate(zip(draft.nodes, ids, strict=True), 1)
    ]
    totem = {"version": 2, "cluster_name": "bench", "transport": draft.transport, **draft.totem}
    totem["interface"] = [{"linknumber": number, **link} for number, link in enumerate(draft.links) if link]
    quorum = {"provider": "corosync_votequorum", **draft.quorum}
    return _sections({"totem": totem, "nodelist": {"node": nodes}, "quorum": quorum})


def _sections(values: dict[str, Any], indent: str = "") -> str:
    text = ""
    for key, value in values.items():
        if not isinstance(value, dict | list):
            text += f"{indent}{key}: {value}\n"
            continue
        for section in value if isinstance(value, list) else [value]:
            text += f"{indent}{key} {{\n{_sections(section, indent + '  ')}{indent}}}\n"
    return text
