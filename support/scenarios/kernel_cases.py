"""Short scenarios whose expectations state what Linux delivers. The model and the labs must pass them."""

KERNEL_CASES = {
    "link change moves the queries of all ports": """
        duration: 300s
        network:
          switches: {br0: {querier: {address: 10.77.254.1}}, sw1: {profile: class-c}}
          links: [[br0, sw1]]
          nodes: {src: {on: br0}, rx: {on: sw1}, other: {on: br0}}
        traffic: {feed: {group: 239.1.1.1, senders: src, receivers: rx}}
        timeline: [{at: 100s, link_down: other}, {at: 145s, restart_switch: sw1}]
        expect:
          - {deliver: feed, from: 146s, until: 255s, result: none}
          - {deliver: feed, from: 275s, result: all}
    """,
    "no query when LACP has converged": """
        duration: 130s
        network:
          switches: {br0: {querier: on}}
          nodes: {src: {on: br0}, rx: {bond: {mode: 802.3ad, on: [br0, br0]}}}
        traffic: {feed: {group: 239.1.1.1, senders: src, receivers: rx}}
        timeline: [{at: 50s, link_down: rx}, {at: 70s, link_up: rx}]
        expect:
          - {deliver: feed, from: 71s, until: 100s, result: none}
          - {deliver: feed, from: 115s, result: all}
    """,
    "older report does not renew a source": """
        duration: 400s
        network:
          switches: {br0: {source_filtering: on}}
          routers:
            old: {on: br0, address: 10.77.0.200, querier: {version: 2, start_delay: 0s}, port: down}
            new: {on: br0, querier: {version: 3}}
          nodes: {src: {on: br0}, rx: {on: br0}}
        traffic: {feed: {group: 232.1.1.1, senders: src, receivers: rx, source_specific: on}}
        timeline: [{at: 50s, link_up: old}]
        expect:
          - {deliver: feed, until: 285s, result: all}
          - {deliver: feed, from: 320s, result: none}
    """,
    "older report keeps a blocked source": """
        duration: 450s
        network:
          switches: {br0: {source_filtering: on, querier: on}}
          routers: {r1: {on: br0}}
          nodes: {src: {on: br0}, rx: {on: br0}}
        traffic: {feed: {group: 232.1.1.1, senders: src, receivers: rx, source_specific: on}}
        expect: [{deliver: feed, from: 290s, result: none}]
    """,
    "bond without members removes the router port": """
        duration: 200s
        network:
          switches: {sw1: {profile: class-c}}
          routers: {r1: {on: sw1}}
          bridges: {vmbr0: {bond: {mode: active-backup, on: [sw1, sw1]}}}
          nodes: {src: {on: sw1}, guest: {on: vmbr0}}
        traffic: {feed: {group: 239.1.1.1, senders: src, receivers: guest}}
        timeline: [{at: 50s, link_down: [vmbr0, sw1]}, {at: 60s, link_up: [vmbr0, sw1]}]
        expect:
          - {deliver: feed, from: 51s, until: 150s, result: none}
          - {deliver: feed, from: 170s, result: all}
    """,
    "failover keeps the router port": """
        duration: 100s
        network:
          switches: {sw1: {profile: class-c}}
          routers: {r1: {on: sw1}}
          bridges: {hv-vmbr0: {bond: {mode: active-backup, on: [sw1, sw1]}}}
          nodes: {src: {on: sw1}, hv: {on: hv-vmbr0}}
        traffic: {feed: {group: 239.1.1.1, senders: src, receivers: hv}}
        timeline: [{at: 50s, link_down: "hv-vmbr0:eno1"}]
        expect: [{deliver: feed, from: 55s, result: all}]
    """,
    "guest resends no reports after a failover": """
        duration: 200s
        network:
          switches: {sw1: {profile: class-c}}
          routers: {r1: {on: sw1}}
          bridges: {hv-vmbr0: {bond: {mode: active-backup, on: [sw1, sw1]}}}
          nodes: {src: {on: sw1}, hv: {on: hv-vmbr0}, guest: {on: hv-vmbr0}}
        traffic:
          feed: {group: 239.1.1.1, senders: src, receivers: guest}
          own: {group: 239.1.1.2, senders: src, receivers: hv}
        timeline: [{at: 50s, link_down: "hv-vmbr0:eno1"}]
        expect:
          - {deliver: own, from: 55s, result: all}
          - {deliver: feed, from: 51s, until: 150s, result: none}
          - {deliver: feed, from: 170s, result: all}
    """,
    "restarted bridge with STP blocks its ports": """
        duration: 60s
        network:
          spanning_tree: on
          switches:
            br: {count: 3, snooping: off, stp: {mode: stp, forward_delay: 4s, max_age: 6s}}
          links: chain
          nodes: {src: {on: br1}, near: {on: br1}, local: {on: br2}, far: {on: br3}}
        traffic: {feed: {group: 239.1.1.1, senders: src}}
        timeline: [{at: 30s, restart_switch: br2}]
        expect:
          - {deliver: feed, to: near, result: all}
          - {deliver: feed, to: [local, far], from: 31s, until: 37s, result: none}
          - {deliver: feed, from: 40s, result: all}
    """,
    "loose filter drops IPv4 without an address": """
        duration: 30s
        network:
          switches: {sw1: {profile: unmanaged}}
          nodes: {src: {on: sw1}, rx: {on: sw1}, unfiltered: {on: sw1, rp_filter: 0}}
        traffic: {feed: {group: 239.1.1.1, senders: src}, six: {group: "ff15::77", senders: src}}
        timeline:
          - {at: 10s, remove_address: rx}
          - {at: 10s, remove_address: unfiltered}
          - {at: 20s, add_address: rx}
        expect:
          - {deliver: feed, to: rx, from: 11s, until: 19s, result: none}
          - {deliver: feed, to: rx, from: 21s, result: all}
          - {deliver: feed, to: unfiltered, result: all}
          - {deliver: six, result: all}
    """,
    "socket joins at most ten sources": """
        duration: 10s
        network:
          switches: {sw1: {profile: unmanaged}}
          nodes: {src: {count: 11, on: sw1}, rx: {on: sw1}, raised: {on: sw1, igmp_max_msf: 11}}
        traffic: {feed: {group: 232.1.1.1, senders: src, source_specific: on}}
        expect:
          - {deliver: feed, to: rx, result: none}
          - {deliver: feed, to: [src, raised], result: all}
    """,
    "query of a neighbour counts after power_on": """
        duration: 80s
        network:
          switches: {br1: {querier: on}, br2: {}}
          links: [[br1, br2]]
          nodes: {src: {on: br2}, rx: {on: br2}, idle: {on: br2}}
        traffic: {feed: {group: 239.1.1.1, senders: src, receivers: rx}}
        timeline: [{at: 40s, power_off: br2}, {at: 50s, power_on: br2}]
        expect: [{load: non-members, stream: feed, from: 66s, at_most: 0%}]
    """,
    "new IPv6 address triggers reports": """
        duration: 100s
        network:
          switches: {sw1: {profile: class-c, mld: {snooping: on}}}
          routers: {r1: {on: sw1, mld_querier: on}}
          nodes: {src: {on: sw1}, rx: {on: sw1}}
        traffic:
          feed: {group: "ff15::77", senders: src, receivers: rx}
          specific: {group: "ff35::77", senders: src, receivers: rx, source_specific: on}
        timeline: [{at: 50s, restart_switch: sw1}, {at: 60s, remove_address: rx}, {at: 70s, add_address: rx}]
        expect:
          - {deliver: feed, from: 51s, until: 69s, result: none}
          - {deliver: feed, from: 75s, result: all}
          - {deliver: specific, from: 51s, result: none}
    """,
    "join needs a route": """
        duration: 40s
        network:
          switches: {sw1: {profile: unmanaged}}
          nodes: {n: {count: 4, on: sw1}}
        traffic: {feed: {group: 239.1.2.3, senders: n1, receivers: n1}}
        timeline:
          - {at: 2s, remove_address: n2}
          - {at: 2s, interface_down: n3}
          - {at: 2s, interface_down: n4}
          - {at: 5s, join: {node: n2, stream: feed}}
          - {at: 5s, join: {node: n3, stream: feed}}
          - {at: 10s, add_address: n2}
          - {at: 10s, interface_up: n3}
          - {at: 10s, interface_up: n4}
          - {at: 12s, join: {node: n4, stream: feed}}
          - {at: 20s, crash: n2}
          - {at: 25s, boot: n2}
        expect:
          - {deliver: feed, to: [n2, n3], from: 13s, until: 19s, result: none}
          - {deliver: feed, to: [n2, n4], from: 30s, result: all}
    """,
    "IPv6 ring excludes a node without its address": """
        duration: 40s
        network:
          switches: {sw1: {profile: unmanaged}}
          nodes: {n: {count: 3, on: sw1}}
        traffic: {ring: {corosync: n, transport: udp, version: 6}}
        timeline: [{at: 15s, remove_address: n3}]
        expect: [{cluster: ring, at: 35s, ring: {n1: [n1, n2], n2: [n1, n2]}}]
    """,
    "step precedes a discovery": """
        duration: 20s
        network:
          switches: {sw1: {profile: unmanaged}}
          nodes: {n: {count: 3, on: sw1}}
        traffic:
          first: {discovery: [n1, n2], group: 239.1.2.3, port: 9444}
          later: {discovery: [n1, n3], group: 239.1.2.4, port: 9445, start: 5s}
        timeline: [{at: 0s, link_down: n2}, {at: 5s, link_down: n3}]
        expect: [{found: first, by: n1, others: none}, {found: later, by: n1, others: none}]
    """,
    "step precedes the first datagram": """
        duration: 20s
        network:
          switches: {sw1: {profile: unmanaged}}
          nodes: {n: {count: 2, on: sw1}}
        traffic:
          feed: {group: 239.1.2.3, port: 5000, senders: n1, receivers: n2, start: 5s}
          wait: {mcfirst: n2, group: 239.1.2.3, port: 5000, count: 1, timeout: 10s}
        timeline: [{at: 5s, link_down: n2}]
        expect: [{reports: wait, exit: 1}]
    """,
}


def scenario_text(name: str) -> str:
    """Return the scenario file of a case."""
    return f"        scenario: {name}{KERNEL_CASES[name]}"
