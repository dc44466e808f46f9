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
    "link that starts down restarts the queries": """
        duration: 150s
        network:
          switches: {br0: {querier: on}, desk: {profile: unmanaged}}
          links: [{between: [br0, desk], state: down}]
          nodes: {src: {on: br0}, rx: {on: desk}}
        traffic: {feed: {group: 239.1.1.1, senders: src, receivers: rx}}
        timeline: [{at: 50s, link_up: [br0, desk]}]
        expect: [{deliver: feed, from: 61s, result: all}, {queries: src, from: 45s, count: 2}]
    """,
    "link change restarts the queries of other VLANs": """
        duration: 120s
        network:
          switches: {br0: {querier: on, vlans: [10, 20], vlan_snooping: on}}
          nodes: {other: {on: br0.10}, src: {on: br0.20}, rx: {on: br0.20}}
        traffic: {feed: {group: "ff15::7", senders: src, receivers: rx}}
        timeline: [{at: 60s, link_down: other}]
        expect: [{queries: rx, from: 55s, count: 2}, {queries: rx, protocol: mld, from: 55s, count: 2}]
    """,
    "leave removes the other members while the querier is dead": """
        duration: 80s
        network:
          switches: {br0: {source_filtering: on}, desk: {profile: unmanaged}}
          links: [[br0, desk]]
          routers: {r1: {on: br0, querier: {version: 3}, mld_querier: {version: 2}}}
          nodes: {src: {on: br0}, rx: {count: 2, on: desk}}
        traffic:
          four: {group: 239.1.1.1, senders: src, receivers: rx}
          six: {group: "ff15::7", senders: src, receivers: rx}
        timeline:
          - {at: 45s, link_down: r1}
          - {at: 60s, leave: {node: rx2, stream: four}}
          - {at: 60s, leave: {node: rx2, stream: six}}
        expect:
          - {deliver: four, to: rx1, from: 63s, result: none}
          - {deliver: six, to: rx1, from: 63s, result: none}
    """,
    "fast leave waits for the last host": """
        duration: 50s
        network:
          switches: {br0: {querier: on, source_filtering: on, fast_leave: on}, desk: {profile: unmanaged}}
          links: [[br0, desk]]
          nodes: {src: {on: br0}, rx: {count: 2, on: desk}}
        traffic:
          any: {group: 239.1.1.1, senders: src, receivers: rx, rate: 5/s}
          one: {group: "ff35::7", senders: src, receivers: rx, rate: 5/s, source_specific: on}
        timeline:
          - {at: 20s, leave: {node: rx2, stream: any}}
          - {at: 20s, leave: {node: rx2, stream: one}}
          - {at: 45s, leave: {node: rx1, stream: any}}
          - {at: 45s, leave: {node: rx1, stream: one}}
        expect:
          - {deliver: any, to: rx1, until: 44s, result: all}
          - {deliver: one, to: rx1, until: 44s, result: all}
          - {load: non-members, stream: any, from: 45100ms, at_most: 0%}
          - {load: non-members, stream: one, from: 45100ms, at_most: 0%}
    """,
    "bridge announces the robustness 2": """
        duration: 330s
        network:
          switches: {br0: {querier: {version: 3, address: 10.77.0.1, robustness: 4}}}
          routers: {r1: {on: br0, address: 10.77.0.200, querier: {version: 3}}}
          nodes: {src: {on: br0, address: 10.77.0.11}, rx: {on: br0, address: 10.77.0.12}}
        traffic: {feed: {group: 239.1.1.1, senders: src, receivers: rx}}
        timeline: [{at: 60s, stop_querier: br0}]
        expect: [{queries: rx, source: r1, from: 60s, count: 1}]
    """,
    "port keeps 32 sources": """
        duration: 15s
        network:
          switches: {br0: {querier: {version: 3}, mld: {querier: {version: 2}}}}
          nodes: {src: {count: 32, on: br0}, last: {on: br0}, rx: {on: br0}}
        traffic: {feed: {group: "ff35::7", senders: [src, last], receivers: rx, source_specific: on}}
        expect:
          - {deliver: feed, senders: src, from: 12s, result: all}
          - {deliver: feed, senders: last, from: 12s, result: none}
    """,
    "sources and VLANs share the table limit": """
        duration: 40s
        network:
          switches: {br0: {querier: {version: 3}, vlans: [10, 20], vlan_snooping: on, most_groups: 4}}
          nodes:
            a: {count: 2, on: br0.10}
            b: {on: br0.10}
            src: {on: br0.20}
            rx: {count: 2, on: br0.20}
        traffic:
          two: {group: 232.1.1.1, senders: a, receivers: b, source_specific: on}
          feed: {group: 239.1.1.1, senders: src, receivers: rx1}
          more: {group: 239.1.1.2, senders: a, receivers: none}
        timeline: [{at: 20s, join: {node: b, stream: more}}]
        expect:
          - {load: rx2, stream: feed, from: 12s, until: 19s, at_most: 0%}
          - {load: rx2, stream: feed, from: 21s, at_least: 100%}
    """,
    "IGMP and MLD share the table limit": """
        duration: 30s
        network:
          switches: {br0: {querier: on, most_groups: 16}}
          nodes: {src: {on: br0}, rx: {on: br0}, idle: {on: br0}}
        traffic:
          four: {groups: 239.1.1.1-239.1.1.12, senders: src, receivers: rx}
          six: {groups: ["ff15::71", "ff15::72"], senders: src, receivers: rx}
        expect: [{load: idle, stream: four, from: 20s, at_least: 100%}]
    """,
    "report follows a join a few ticks later": """
        duration: 2200ms
        network:
          switches: {sw1: {profile: class-c, querier: on, fast_leave: on}}
          nodes: {src: {on: sw1}, rx: {on: sw1}}
        traffic: {feed: {group: 239.1.1.1, senders: src, receivers: rx, rate: 400/s, start: 1900ms}}
        timeline: [{at: 2s, leave: {node: rx, stream: feed}}, {at: 2001ms, join: {node: rx, stream: feed}}]
        expect:
          - {deliver: feed, from: 2002ms, until: 2004ms, result: none}
          - {deliver: feed, from: 2050ms, result: all}
    """,
    "no query when LACP has converged": """
        duration: 130s
        network:
          switches: {br0: {querier: on}}
          # Without the updelay, the query that the bridge sends at link-up can reach the host by chance.
          nodes: {src: {on: br0}, rx: {bond: {mode: 802.3ad, on: [br0, br0], updelay: 2s}}}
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
    "answer to the first MLDv2 query renews a membership": """
        duration: 264s
        network:
          switches: {sw1: {profile: class-c, mld: {snooping: on}}}
          routers: {r1: {on: sw1, mld_querier: {version: 2, max_response: 120s, robustness: 1}}}
          nodes: {src: {on: sw1}, rx: {on: sw1}}
        traffic: {feed: {group: "ff15::77", senders: src, receivers: rx}}
        timeline: [{at: 100s, stop_mld_querier: r1}]
        expect: [{deliver: feed, result: all}]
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
    "start of an MLDv1 host does not move the queries": """
        duration: 40s
        network:
          switches: {br0: {querier: on}, br1: {}}
          links: [[br0, br1]]
          nodes: {src: {on: br0}, rx: {on: br1, mld_version: 1}}
        traffic: {feed: {group: "ff15::7", senders: src, receivers: rx}}
        expect:
          - {queries: rx, protocol: mld, from: 1s, until: 25s, count: 0}
          - {queries: rx, protocol: mld, from: 25s, count: 1}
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
