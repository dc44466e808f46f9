"""The networks that the tests of diagrams draw."""

from _mcast.plan.build import build
from _mcast.scenario.loader import load

TITLE = 'a "b" <script>&amp; ]]> \\'
NETWORKS = {
    "one switch": "{switches: {sw1: {profile: juniper-ex}}, nodes: {n: {count: 3, on: sw1}}}",
    "two hundred nodes": "{switches: {sw1: {profile: juniper-ex}}, nodes: {n: {count: 200, on: sw1}}}",
    "ring": (
        "{switches: {sw: {count: 6, profile: class-c}}, spanning_tree: {root: sw1}, "
        "nodes: {n: {count: 12, on: sw}}, "
        "links: [[sw1, sw2], [sw2, sw3], [sw3, sw4], [sw4, sw5], [sw5, sw6], [sw6, sw1]]}"
    ),
    "mesh with two cables": (
        "{switches: {sw: {count: 4, profile: class-c}}, spanning_tree: {root: sw1}, "
        "nodes: {n: {count: 4, on: sw}}, "
        "links: [[sw1, sw2], [sw1, sw2], [sw1, sw3], [sw1, sw4], [sw2, sw3], [sw2, sw4], [sw3, sw4]]}"
    ),
    "bonds": (
        "{switches: {sw: {count: 2, profile: class-c}}, links: [[sw1, sw2]], "
        "nodes: {n: {count: 20, bond: {mode: active-backup, on: [sw1, sw2]}}, m: {count: 3, on: sw1}}}"
    ),
}


def plan_of(network, folder):
    file = folder / "drawn.scenario.yaml"
    title = TITLE.replace("'", "''")
    file.write_text(
        f"scenario: '{title}'\nsource: a test\nduration: 10s\nnetwork: {network}\n"
        "traffic: {t: {group: 239.192.3.20, rate: 1/s}}\nexpect: [{deliver: t, result: all}]\n"
    )
    return build(load(file).variants[0])
