"""The traffic of a case: streams, probe tools or a cluster."""

from .draft import ON_OFF, PORT, Draft, Section

_SIZES = (64, 1400, 1472, 3000, 20000)
_KNET = {
    "knet_mtu": (1200,),
    "knet_pmtud_interval": ("10s",),
}
_KNET_LINK = {"priority": (1, 5), "pong_count": (1, 3)}
_TOTEM = {
    "cluster_name": ("pve",),
    "port": (PORT, 5500),
    "netmtu": (1300,),
    "token_coefficient": ("200ms",),
    "consensus": ("4500ms",),
    "size": (64, 1000, 2000),
    "dscp": ("cs6",),
}
_FENCING = (
    {"policy": "proxmox", "watchdog": "30s", "nodes": ["n1", "n2"]},
    {"policy": "pacemaker", "delay": {"n1": "5s"}, "startup_grace": "20s"},
    {"policy": "sbd"},
)


def add_streams(draft: Draft) -> None:
    """Add a stream and a mesh."""
    common = {"size": _SIZES, "dscp": ("ef",), "start": ("2s",), "stop": (f"{draft.duration_s - 3:g}s",)}
    stream = {"group": draft.group, "port": PORT, "ttl": draft.ttl, "rate": "1/s"}
    stream |= {"senders": draft.some_hosts(), "receivers": draft.some_hosts(2)}
    stream |= draft.pick(common | {"source_specific": ("on",)})
    if not draft.has_ipv6 and draft.likely(0.2):
        stream["groups"] = f"{stream.pop('group')}-239.192.1.3"
    elif not draft.has_ipv6 and draft.likely(0.15):
        del stream["group"], stream["port"]
        stream["pattern"] = draft.rng.choice(("keepalived", "wildfly", "dante"))
    group = "ff15::55" if draft.has_ipv6 else "239.192.55.50"
    mesh = {"mesh": draft.hosts, "group": group, "port": PORT + 2, "ttl": draft.ttl, "interval": "2s"}
    draft.traffic |= {"stream": stream, "mesh": mesh | draft.pick(common)}


def add_probe_tool(draft: Draft) -> None:
    """Add a probe tool or a discovery."""
    server, *clients = draft.rng.sample(draft.hosts, len(draft.hosts))
    version = 6 if draft.has_ipv6 else 4
    group = "ff15::77" if draft.has_ipv6 else "239.192.77.1"
    match draft.rng.choice(("omping", "ssmping", "asmping", "mcfirst", "discovery")):
        case "omping":
            tool = {"omping": draft.hosts, "count": 8}
            tool |= draft.rng.choice(({"version": version}, {"group": group}))
            choices = {"port": (4400,), "interval": ("2s",), "timeout": ("20s",), "ttl": (1, 4)}
            choices["mode"] = ("asm", "ssm", "ipbc")
        case "ssmping":
            tool = {"ssmping": clients, "server": server, "count": 12, "version": version}
            choices = {"size": (800, 3000)}
        case "asmping":
            tool = {"asmping": clients, "server": server, "count": 12, "group": group}
            choices = {"size": (800, 3000)}
        case "mcfirst":
            tool = {"mcfirst": clients, "group": group, "port": 4500, "timeout": "15s"}
            choices = {"source": (server,), "count": (3,)}
            source = {"group": group, "port": 4500, "senders": [server], "receivers": [], "rate": "1/s"}
            draft.traffic["source"] = source
        case _:
            tool = {"discovery": draft.hosts, "group": group, "port": 4600, "interval": "2s"}
            choices = {"ttl": (4,), "count": (4,), "size": (100, 1400), "starts": ({server: "9s"},)}
    times = draft.pick({"start": ("3s", "7s"), "stop": ("28s",)})
    draft.traffic["tool"] = tool | draft.pick(choices, 0.5) | times


def add_cluster(draft: Draft) -> None:
    """Add a cluster whose settings are keys of the scenario."""
    rng = draft.rng
    is_multihomed = "nics" in draft.network["nodes"][draft.hosts[0]]
    transport = "knet" if is_multihomed and draft.likely(0.7) else rng.choice(("udp", "udpu", "knet"))
    cluster = {"corosync": draft.hosts, "transport": transport, "messages": "1/s"}
    cluster |= {"token": rng.choice(("2s", "3s"))} | draft.pick(_TOTEM, 0.15)
    if transport == "udp" and not draft.has_ipv6 and draft.likely(0.2):
        cluster["broadcast"] = "on"
    elif transport == "udp":
        cluster |= {"group": draft.group, "ttl": draft.ttl}
    elif draft.has_ipv6:
        cluster |= rng.choice(({"version": 6}, {"config": _ipv6_node_list(draft)}))
    if transport == "knet":
        cluster |= _draw_knet(draft, is_multihomed=is_multihomed)
    if draft.likely(0.1):
        difference = rng.choice(
            ({"port": 5600}, {"token": "2500ms"}, {"cluster_name": "b"}, {"netmtu": 1400})
        )
        cluster["except"] = {draft.any_host(): difference}
    draft.traffic["ring"] = cluster | _draw_quorum(draft) | draft.pick({"fencing": _FENCING})


def _ipv6_node_list(draft: Draft) -> str:
    lines = ["totem {", "version: 2", "cluster_name: six", "}", "nodelist {"]
    for number, host in enumerate(draft.hosts, 1):
        lines += ["node {", f"name: {host}", f"nodeid: {number}", f"ring0_addr: fd77::{number}", "}"]
    return "\n".join((*lines, "}", "quorum {", "provider: corosync_votequorum", "}", ""))


def _draw_knet(draft: Draft, *, is_multihomed: bool) -> Section:
    settings = draft.pick(_KNET, 0.2)
    if draft.likely(0.3):
        settings |= {"cipher": "aes256", "hash": "sha256"}
    if is_multihomed:
        second = {"on": "eth1"} | draft.pick(_KNET_LINK | {"port": (5420,)}, 0.5)
        if draft.likely(0.4):
            second |= {"ping_interval": "500ms", "ping_timeout": "1500ms"}
        settings["links"] = {0: {"on": "eth0"} | draft.pick(_KNET_LINK), 1: second}
        settings |= draft.pick({"link_mode": ("passive", "active", "rr")}, 0.6)
    return settings


def _draw_quorum(draft: Draft) -> Section:
    rng, host = draft.rng, draft.any_host()
    if len(draft.hosts) == 2 and draft.likely(0.6):
        return {"two_node": "on"} | draft.pick({"wait_for_all": ON_OFF})
    if draft.likely(0.12) and not draft.has_ipv6:
        draft.network["nodes"]["arbiter"] = {"on": "sw1"}
        choices = {"tie_breaker": ("highest", host), "port": (5410,), "votes": (len(draft.hosts) - 1,)}
        choices |= {"timeout": ("4s",), "sync_timeout": ("8s",)}
        device = draft.pick(choices, 0.6)
        algorithm = "lms" if "votes" in device else "ffsplit"  # ffsplit always has one vote
        return {"quorum_device": {"on": "arbiter", "algorithm": algorithm} | device}
    options = (
        {"wait_for_all": "on"},
        {"last_man_standing": "on", "last_man_standing_window": "2s"},
        {"auto_tie_breaker": rng.choice(("lowest", "highest", [host]))},
        {"allow_downscale": "on", "expected_votes": 2},
        {"votes": {host: 2}},
        {"expected_votes": len(draft.hosts) + 1},
    )
    return rng.choice(options) if draft.likely(0.5) else {}
