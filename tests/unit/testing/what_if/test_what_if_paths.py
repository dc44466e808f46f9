import pytest

from _mcast.scenario.loader import LoadedVariant
from _mcast.testing.what_if.paths import PathError, parse


def places(text: str, variant: LoadedVariant) -> list[str]:
    return [".".join(map(str, loc)) for loc in parse(text).places(variant.tree)]


@pytest.mark.parametrize(
    ("path", "found"),
    [
        ("network.switches.sw1.profile", ["network.switches.sw1.profile"]),
        ("switches.*.profile", ["network.switches.sw1.profile", "network.switches.sw2.profile"]),
        ("switches.profile", ["network.switches.sw1.profile", "network.switches.sw2.profile"]),
        ("nodes.count", ["network.nodes.n.count", "network.nodes.guest.count"]),
        ("nodes.*.count", ["network.nodes.n.count", "network.nodes.guest.count"]),
        ("switches.sw1.querier", ["network.switches.sw1.querier"]),
        ("switches.sw1.querier.version", ["network.switches.sw1.querier.version"]),
        ("switches.sw1.mld.querier", ["network.switches.sw1.mld.querier"]),
        ("switches.sw2.querier.*", ["network.switches.sw2.querier.version"]),
        ("traffic.totem.rate", ["traffic.totem.rate"]),
        ("traffic.rate", ["traffic.totem.rate"]),
        ("timeline.0.at", ["timeline.0.at"]),
        ("timeline.dies.at", ["timeline.0.at"]),
        ("timeline.*.at", ["timeline.0.at"]),
        ("speed", ["speed"]),
        ("seed", ["seed"]),
        ("spanning_tree", ["network.spanning_tree"]),
    ],
)
def test_paths_resolve_to_locations(path: str, found: list[str], variant: LoadedVariant) -> None:
    assert places(path, variant) == found


@pytest.mark.parametrize(
    ("path", "message"),
    [
        ("switches.sw3.querier", 'unknown path "switches.sw3"; did you mean "switches.sw2"?'),
        ("switches.*.queriers", 'unknown path "switches.sw1.queriers"; did you mean "switches.sw1.querier"?'),
        ("nodes.counts", 'unknown path "nodes.counts"; did you mean "nodes.count"?'),
        ("nodes.x.count", 'unknown path "nodes.x"; available paths: nodes.n, nodes.guest'),
        ("bridges.vmbr0.snooping", 'unknown path "bridges.vmbr0": bridges is empty'),
        ("bridges.*.snooping", "* matches nothing, because bridges is empty"),
        ("timeline.3.at", 'unknown path "timeline.3"; available paths: timeline.0'),
        ("traffic.totem.rate.x", 'unknown path "traffic.totem.rate.x": traffic.totem.rate is empty'),
    ],
)
def test_unresolved_path_error_lists_available_names(path: str, message: str, variant: LoadedVariant) -> None:
    with pytest.raises(PathError) as raised:
        places(path, variant)
    assert str(raised.value) == message


@pytest.mark.parametrize(
    ("path", "message"),
    [
        ("switch.*.querier", 'unknown scenario key "switch"; did you mean "switches"?'),
        ("qqq", 'unknown scenario key "qqq"; available keys: speed, seed, date, environment'),
        ("expect.0.result", '"expect" cannot be varied; available keys: speed'),
        ("switches..querier", "invalid path"),
        ("", "invalid path"),
    ],
)
def test_invalid_path_is_rejected(path: str, message: str) -> None:
    with pytest.raises(PathError) as raised:
        parse(path)
    assert message in str(raised.value)
