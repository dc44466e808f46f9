"""One scenario for each feature. In each function, the work is proportional to ``scale``."""

from typing import Any

Data = dict[str, Any]
DELIVERED = {"deliver": "feed", "result": "all"}


def _star(nodes: int = 4, duration_s: int = 2, **node: Any) -> Data:
    """Return a scenario in which n1 sends one stream to the other nodes of a switch."""
    return {
        "scenario": "benchmark",
        "duration": f"{duration_s}s",
        "network": {
            "switches": {"sw1": {"profile": "cisco-nxos", "querier": "on"}},
            "nodes": {"n": {"count": nodes, **(node if "bond" in node else {"on": "sw1", **node})}},
        },
        "traffic": {"feed": {"group": "239.7.7.7", "senders": "n1", "rate": "2/s"}},
        "expect": [DELIVERED],
    }


def nodes(scale: int) -> Data:
    """Many nodes on one switch."""
    return _star(nodes=7 * scale)


def timers(scale: int) -> Data:
    """A long run with the default timers of IGMP."""
    return _star(duration_s=240 * scale)


def steps(scale: int) -> Data:
    """A link that goes down and up repeatedly, beside a stream that does not use it."""
    data = _star()
    data["traffic"]["feed"]["receivers"] = ["n2", "n3"]
    count = 4 * scale
    data["timeline"] = [
        {"at": f"{1500 * (number + 1) // count}ms", "link_up" if number % 2 else "link_down": "n4"}
        for number in range(count)
    ]
    return data


def programs(scale: int) -> Data:
    """Programs that print one line each."""
    data = _star()
    names = [f"job{number}" for number in range(3 * scale)]
    data["traffic"]["feed"]["receivers"] = ["n3"]
    data["programs"] = {name: {"on": "n2", "run": ["echo", "done"], "may_exit": True} for name in names}
    data["expect"] = [{"prints": name, "line": "done"} for name in names]
    return data


def latency(scale: int) -> Data:
    """Bursts into a rate limit, with bounds on the latency, the jitter and the order."""
    data = _star(duration_s=8 * scale, impair={"rate": "100Mbit/s", "queue": 200000, "delay": "1ms"})
    data["traffic"]["feed"] |= {"burst": 50, "size": 700}
    bounds = {"latency": {"at_most": "20ms"}, "jitter": {"at_most": "15ms"}, "reordered": 0}
    data["expect"] = [DELIVERED | bounds]
    return data


def bonds(scale: int) -> Data:
    """Nodes with LACP bonds."""
    return _star(nodes=3 * scale, duration_s=20, bond={"mode": "802.3ad", "on": ["sw1", "sw1"]})


def firewalls(scale: int) -> Data:
    """Host firewalls with many rules."""
    rules = [f"-A INPUT -p tcp --dport {7000 + number} -j DROP" for number in range(40 * scale)]
    return _star(firewall={"iptables": rules})


def cluster(scale: int) -> Data:
    """A corosync ring that loses a node."""
    data = _star(nodes=5, duration_s=45 * scale)
    data["traffic"] = {"ring": {"corosync": "all", "transport": "knet"}}
    data["timeline"] = [{"at": "20s", "link_down": "n5"}]
    data["expect"] = [{"cluster": "ring", "at": f"{45 * scale - 1}s", "ring": "split"}]
    return data


def campus(scale: int) -> Data:
    """Access switches with named ports in many VLANs, each with a port-channel to a core switch."""
    vlans = list(range(101, 131))
    switches: Data = {"core": {"profile": "cisco-nxos", "querier": "on", "vlans": vlans, "ports": {}}}
    links = []
    for number in range(3 * scale):
        channel = {"mode": "trunk", "members": [f"Te{number}/1", f"Te{number}/2"], "lacp": "active"}
        ports = {f"Gi{port}": {"vlan": vlans[port % len(vlans)]} for port in range(24)}
        switches[f"sw{number}"] = {
            "profile": "cisco-catalyst",
            "vlans": vlans,
            "ports": ports | {"Po1": channel},
        }
        switches["core"]["ports"][f"Po{number}"] = channel
        links.append([f"core:Po{number}", f"sw{number}:Po1"])
    hosts = {f"n{number + 1}": {"on": f"sw{number}:Gi0"} for number in range(3)}
    return _star(duration_s=300) | {"network": {"switches": switches, "nodes": hosts, "links": links}}


def failure(scale: int) -> Data:
    """A switch without a querier, whose failure is traced."""
    data = _star(nodes=4 * scale, duration_s=320)
    data["network"]["switches"]["sw1"] = {"profile": "juniper-ex"}
    return data


def fixes(scale: int) -> Data:
    """Several fixes of one fault, each of which is reviewed with its control."""
    data = failure(1)
    variants: Data = {"fault": {"role": "fault", "expect": [{"stops": "feed", "between": ["250s", "270s"]}]}}
    for number in range(2 * scale - 1):
        switch = {"querier": {"query_interval": f"{60 + number}s"}}
        variants[f"fix{number}"] = {
            "fixes": "fault",
            "network": {"switches": {"sw1": switch}},
            "expect": [DELIVERED],
        }
    return data | {"expect": [], "variants": variants}


def ring(scale: int) -> Data:
    """A healthy cluster on a chain of switches, each of which is a single point of failure."""
    data = _star(duration_s=120)
    last = 2 * scale
    return data | {
        "network": {
            "switches": {"sw": {"count": last, "profile": "class-d"}},
            "links": "chain",
            "nodes": {"n1": {"on": "sw1"}, "n2": {"on": "sw1"}, "n3": {"on": f"sw{last}"}},
        },
        "traffic": {"ring": {"corosync": "all", "transport": "knet"}},
        "expect": [{"cluster": "ring", "at": "119s", "ring": "whole"}],
        "accept": [{"code": "built-in-program", "subject": "ring/partial-partition", "why": "a benchmark"}],
    }
