"""Hints for concepts that users know from containerlab, Compose, Mininet, Jepsen and tc."""

import re

_SEPARATE = 'to separate nodes or sets of nodes, use a step such as "partition: {between: [n1, [n2, n3]]}"'
PARTITION = f"a link step between nodes without a direct cable is not supported; {_SEPARATE}"
_PROGRAMS = 'run the software under "programs"'
_FIXTURE = "run a command on the node in a test with the mcast_lab fixture"
_HINTS = {
    "impair": {
        "gap slot": 'periodic reordering and slotting are not supported; use "reorder" or "jitter"',
        "distribution correlation gemodel": 'statistical models are not supported; use "jitter", '
        'or "loss" with "burst"',
        "limit": 'packet limits are not supported; use "rate" with "queue" (in bytes)',
        "ecn drop": 'marking and drop rules are not supported; use "loss"',
        "dport sport filter": 'matching flows is not supported; use "only", or a "firewall" on the node',
        "dscp tos prio": 'this name for a traffic class is not supported; use "priority" with "rate"',
        "seed": 'a seed for one link is not supported; set "seed" at the top level',
    },
    "timeline": {
        "partition isolate nemesis split snub": f"this name for a step is not supported; {_SEPARATE}",
        "kill unpause freeze thaw suspend hammer": 'this name for a step is not supported; use "crash", '
        '"pause", "resume", "kill_program" or "pause_program"',
        "netem tc qdisc delay loss reorder corrupt slow flaky": "this kind of step is not supported; "
        'use an "impair" step',
        "iptables nft firewall drop blackhole": "this kind of step is not supported; "
        'use "partition", "silence", or a "linux" step',
        "exec cmd command run shell": 'commands are not supported as steps; use "linux" or "start_program"',
        "add remove scale": "adding and removing devices is not supported; "
        'use "starts" on a node, or "shutdown"',
        "heal fast": "undoing all faults is not supported; "
        'use "restore", "repair" or "link_up" for each link, and "heal" for partitions',
        "ifdown ifup": 'this name for a step is not supported; use "interface_down" and "interface_up"',
        "sleep wait": 'waiting is not supported as a step; give the next step a later time with "at"',
        "connect disconnect status": 'recabling is not supported; use "link_down" and "link_up"',
    },
    "links": {"endpoints": 'endpoints are not supported; use "between" for switches, and "on" for a node'},
    "nodes": {
        "ip ipv4 mac": 'this address setting is not supported; use "address", as MAC addresses are generated',
        "expose networks network-mode": 'container networks are not supported; attach the node with "on"',
        "replicas deploy": 'replicas are not supported; use "count"',
        "depends healthcheck startup-delay": 'start-up ordering is not supported; use "starts" with a time',
        "restart": 'restart policies are not supported; use a "restart_node" or "start_program" step',
    },
    "switches": {
        "stp rstp": 'this name for a spanning tree setting is not supported; use "stp" on the switch'
    },
    "network": {
        "image kind kinds cls build license": "device kinds and switch images are not supported; "
        'give a switch a "profile", or give a node an "image" from "images"',
        "binds volumes dirs": f'mounts are not supported; {_PROGRAMS}, with "files" and "private"',
        "exec cmd command entrypoint env environment sysctl sysctls dhcp dns nat user privileged cap": (
            f"host setup is not supported here; {_PROGRAMS}"
        ),
        "config": 'device configurations are not supported here; convert them with "mcast import"',
        "controller controllers openflow flows dpid protocols fail-mode": "OpenFlow is not supported; "
        'use a switch "profile"',
        "ospf bgp pim isis gateway": "unicast routes and routing protocols are not supported; "
        f'use "routes" for multicast, or {_PROGRAMS}',
        "qos cos pfc": "QoS policies are not supported; "
        'use "impair" with "rate" and "priority" on a link, and "dscp" on the traffic',
        "driver ipam": 'container networks are not supported; use "switches" and "subnet"',
        "wifi wireless stations": 'wireless networks are not supported; use "impair" with "loss" on a link',
    },
    "traffic": {
        "protocol bandwidth": "this setting is not supported; "
        f'use a stream with "rate" and "size", "bulk: tcp" or "bulk: udp", or {_PROGRAMS}',
        "tos cos qos": 'this name for a traffic class is not supported; use "dscp"',
    },
    "expect": {
        "latency jitter delay rtt": 'this name for a delay is not supported here; use "deliver" with '
        '"latency: {at_most: 5ms}" or "jitter"',
        "throughput bandwidth": f'this metric is not supported; {_PROGRAMS} and use "prints"',
        "reachable": "reachability checks are not supported; "
        'use a "mesh", and expect "deliver" with "by: unicast"',
    },
    "top level": {
        "services": f'Compose files are not supported; define "nodes" under "network", and {_PROGRAMS}',
        "name nodes hosts links": "this key is not supported at the top level; "
        'give the title under "scenario", and the "nodes" and "links" under "network"',
        "generator faults steps": "generators and fault lists are not supported; "
        'list the faults under "timeline"',
        "client db concurrency": f"database clients are not supported; {_PROGRAMS}",
        "time-limit": 'a time limit is not supported; set "duration"',
    },
    "": {
        "ping pingall": 'ICMP ping is not supported; use a "mesh", and expect "deliver" with "by: unicast"',
        "iperf tcp http": "this kind of traffic is not supported; "
        f'use "{{bulk: tcp, from: n1, to: n2}}" under "traffic", or {_PROGRAMS}',
        "bw bandwidth htb max-queue-size": "this bandwidth setting is not supported; "
        'use "rate" and "queue" under "impair"',
        "latency netem": 'this name for a link impairment is not supported; use "delay" under "impair"',
        "mgmt": f"management networks are not supported; {_FIXTURE}",
        "clock skew": 'clock faults are not supported; to stall a process, use a "pause_program" step',
        "cpu cpus mem memory disk stress": "resource limits and faults are not supported; "
        'use a "pause_program" step',
        "bitflip truncate": f"file corruption is not supported; {_FIXTURE}",
        "nemesis": 'fault generators are not supported; list the faults under "timeline"',
        "checker workload linearizable consistency": "history checks are not supported; "
        f'{_PROGRAMS} and use "exits"',
    },
}
"""Maps an enclosing key ("" for any) and the words or whole keys that name a concept to its hint."""


def unsupported_hint(key: str, loc: tuple[str | int, ...]) -> str:
    """Return ``; <hint>`` if a word in an unknown key at ``loc`` names an unsupported concept, or else ""."""
    words = re.sub(r"(?<=[a-z])(?=[A-Z])|[_ ]", "-", key).casefold().split("-")
    spellings = {*words, "-".join(words)}
    for section in (*reversed(loc or ("top level",)), ""):
        for names, hint in _HINTS.get(str(section), {}).items():
            if spellings.intersection(names.split()):
                return f"; {hint}"
    return ""
