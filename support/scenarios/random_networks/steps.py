"""Random timelines: what is done to a network that has been drawn, in steps that are possible then."""

from random import Random
from typing import Any

from .drawn import GAP_S, GENUINE, LAST_S, Network, Value, likely


class Steps:
    """Draws a timeline in the order of its times, and keeps track of what is possible at each."""

    def __init__(self, chance: Random, network: Network, duration_s: int) -> None:
        self._chance = chance
        self._network = network
        self._now_s = 0
        self._last_s = duration_s - LAST_S
        self._down: list[Value] = []
        self._silent: list[dict[str, Any]] = []
        self._impaired: list[Value] = []
        self._absent: dict[str, list[str]] = {
            name: [
                node
                for node in network.nodes
                if node not in stream.get("receivers", stream.get("mesh", list(network.nodes)))
            ]
            for name, stream in network.streams.items()
        }

    def draw(self) -> list[dict[str, Any]]:
        """Up to ten steps."""
        chance = self._chance
        steps: list[dict[str, Any]] = []
        at_s = chance.randrange(8, 40)
        for _ in range(chance.randrange(1, 11)):
            if at_s >= self._last_s:
                break
            self._now_s = at_s
            step = self._step()
            if step is not None:
                steps.append({"at": f"{at_s}s", **step})
                at_s += chance.randrange(GAP_S, 60)
        return steps

    def _step(self) -> dict[str, Any] | None:
        draw = self._chance.choice(
            (
                self._leave,
                self._leave,
                self._join,
                self._join,
                self._forge_query,
                self._forge_report,
                self._forge_leave,
                self._stop_querier,
                self._start_querier,
                self._link,
                self._link,
                self._silence,
                self._silence,
                self._impair,
                self._configure,
                self._configure,
                self._restart_switch,
                self._restart_node,
                self._forge_hello,
            )
        )
        return draw()

    def _node(self) -> str:
        return self._chance.choice(list(self._network.nodes))

    def _leave(self) -> dict[str, Any] | None:
        stream = self._chance.choice(list(self._absent))
        present = [node for node in self._network.nodes if node not in self._absent[stream]]
        if not present or stream == "mesh":
            return None
        node = self._chance.choice(present)
        self._absent[stream].append(node)
        return {"leave": {"node": node, "stream": stream}}

    def _join(self) -> dict[str, Any] | None:
        stream = self._chance.choice(list(self._absent))
        if not self._absent[stream] or stream == "mesh":
            return None
        node = self._chance.choice(self._absent[stream])
        self._absent[stream].remove(node)
        return {"join": {"node": node, "stream": stream}}

    def _forged_group(self) -> str:
        groups = [str(stream["group"]) for stream in self._network.streams.values()]
        return self._chance.choice((*groups, "239.200.0.1"))

    def _forge_query(self) -> dict[str, Any]:
        chance = self._chance
        query: dict[str, Any] = {"max_response": "10s"}
        source = chance.choice(("", "", "0.0.0.0", "10.77.0.200", "10.99.0.5"))
        group = self._forged_group() if likely(chance, 0.3) else ""
        if ":" in group or (self._network.ipv6 and not group and likely(chance, 0.4)):
            query |= {"version": chance.choice((1, 2))}
            query |= {"group": group} if group else {"protocol": "mld"}
        else:
            version = chance.choice(self._network.versions)
            query |= {"version": max(2, version) if group else version}
            query |= {"source": source} if source else {}
            query |= {"group": group} if group else {}
            if likely(chance, 0.1):
                query["router_alert"] = "off"
        forge: dict[str, Any] = {"node": self._node(), "query": query}
        every_s = chance.choice((30, 60))
        if not group and self._now_s + every_s < self._last_s and likely(chance, 0.3):
            forge |= {"every": f"{every_s}s", "times": 2}
        return {"forge": forge}

    def _forge_report(self) -> dict[str, Any]:
        group = self._forged_group()
        report: dict[str, Any] = {
            "group": group,
            "version": self._chance.choice((1, 2) if ":" in group else (1, 2, 3)),
        }
        return {"forge": {"node": self._node(), "report": report}}

    def _forge_leave(self) -> dict[str, Any]:
        group = self._forged_group()
        leave: dict[str, Any] = {
            "group": group,
            "version": self._chance.choice((1, 2) if ":" in group else (2, 3)),
        }
        return {"forge": {"node": self._node(), "leave": leave}}

    def _forge_hello(self) -> dict[str, Any]:
        return {
            "forge": {"node": self._node(), "pim_hello": {"hold": self._chance.choice(("0", "100s", "200s"))}}
        }

    def _askers(self, protocol: str) -> list[str]:
        network = self._network
        key = f"{protocol}querier"
        found = [name for name, host in {**network.routers, **network.nodes}.items() if key in host]
        if not protocol:
            switches = (name for name in network.switches if not network.genuine(name))
            found += [name for name in switches if "querier" in network.switches[name]]
        return found

    def _stop_querier(self) -> dict[str, Any] | None:
        protocol = "mld_" if self._network.ipv6 and likely(self._chance, 0.3) else ""
        askers = self._askers(protocol)
        return {f"stop_{protocol}querier": self._chance.choice(askers)} if askers else None

    def _start_querier(self) -> dict[str, Any] | None:
        protocol = "mld_" if self._network.ipv6 and likely(self._chance, 0.3) else ""
        askers = self._askers(protocol)
        return {f"start_{protocol}querier": self._chance.choice(askers)} if askers else None

    def _cable(self) -> tuple[list[str], Value]:
        """Its two ends, and what the language calls it."""
        network = self._network
        if network.links and likely(self._chance, 0.5):
            link = list(self._chance.choice(network.links))
            return link, link
        node = self._chance.choice([*network.nodes, *network.routers])
        host = network.nodes.get(node) or network.routers[node]
        return [node, f"{host['on']}.{host['vlan']}" if network.vlans else host["on"]], node

    def _link(self) -> dict[str, Any]:
        if self._down and likely(self._chance, 0.7):
            return {"link_up": self._down.pop(self._chance.randrange(len(self._down)))}
        _, cable = self._cable()
        if cable in self._down:
            self._down.remove(cable)
            return {"link_up": cable}
        self._down.append(cable)
        return {"link_down": cable}

    def _silence(self) -> dict[str, Any] | None:
        if self._silent and likely(self._chance, 0.6):
            return {"restore": self._silent.pop(self._chance.randrange(len(self._silent)))}
        ends, cable = self._cable()
        if cable in self._impaired:
            return None
        way: dict[str, Any] = {"between": ends}
        if likely(self._chance, 0.6):
            a, b = ends if likely(self._chance, 0.5) else ends[::-1]
            way = {"from": a, "to": b}
        if likely(self._chance, 0.6):
            kinds = ("multicast", "unicast", "igmp", *(("mld",) if self._network.ipv6 else ()))
            way["only"] = self._chance.choice(kinds)
        if way in self._silent:
            return None
        self._silent.append(way)
        return {"silence": way}

    def _impair(self) -> dict[str, Any] | None:
        chance = self._chance
        if self._impaired and likely(chance, 0.5):
            return {"repair": self._impaired.pop(chance.randrange(len(self._impaired)))}
        ends, cable = self._cable()
        if cable in self._impaired or any(self._is_of(way, ends) for way in self._silent):
            return None
        self._impaired.append(cable)
        what: dict[str, Any] = {"between": ends}
        drawn = chance.random()
        if drawn < 0.5:
            what |= {"loss": "100%", "larger_than": chance.choice((100, 1200))}
        elif drawn < 0.7:
            what |= {"loss": f"{chance.choice((20, 40))}%", "only": chance.choice(("igmp", "multicast"))}
        elif drawn < 0.85:
            what |= {"delay": f"{chance.choice((1, 2))}s"}
        else:
            what |= {"duplicate": "100%"}
        return {"impair": what}

    @staticmethod
    def _is_of(way: dict[str, Any], ends: list[str]) -> bool:
        return set(way.get("between", (way.get("from"), way.get("to")))) == set(ends)

    def _configure(self) -> dict[str, Any] | None:
        network, chance = self._network, self._chance
        name = chance.choice(list(network.switches))
        if network.profile(name) in GENUINE:
            change: dict[str, Any] = {"snooping": chance.choice(("on", "off"))}
        else:
            choices: tuple[dict[str, Any], ...] = (
                {"snooping": "on"},
                {"snooping": "off"},
                {"membership_interval": chance.choice(("40s", "120s"))},
                {"unregistered": chance.choice(("flood", "router-ports", "drop"))},
                {"fast_leave": chance.choice(("on", "off"))},
                {"report_suppression": chance.choice(("on", "off"))},
                {"source_filtering": chance.choice(("on", "off"))},
                {"lookup": chance.choice(("ip", "mac"))},
                {"router_port_interval": chance.choice(("60s", "200s"))},
            )
            change = chance.choice(choices)
            if network.ipv6 and likely(chance, 0.3):
                change = {"mld": chance.choice(({"snooping": "on"}, {"snooping": "off"}))}
        return {"set": {"switch": name, **change}}

    def _restart_switch(self) -> dict[str, Any]:
        return {"restart_switch": self._chance.choice(list(self._network.switches))}

    def _restart_node(self) -> dict[str, Any]:
        return {"restart_node": self._node()}
