"""The precedence among the copies of a cluster configuration, and the reports of differing copies."""

import pytest

from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.bundles.content import from_bytes
from _mcast_site.ingest.cluster_inputs.config_copies import choose_cluster, cluster_differences
from _mcast_site.ingest.file_parser import FileParser
from tests.unit.ingest.cluster_files import CLUSTER


def copy(name, *settings, is_collected=True):
    text = CLUSTER.replace("totem {\n", "totem {\n" + "".join(f" {line}\n" for line in settings))
    member = Member(name=name, opener=from_bytes(text.encode()), size=len(text))
    if is_collected:
        member = member.at_path("/etc/corosync/corosync.conf")
    return FileParser().file(member)


def copies(**versions):
    """Return one copy for each name and version. The names that begin with "file" are standalone files."""
    return [
        copy(name, f"config_version: {version}", is_collected=not name.startswith("file"))
        for name, version in versions.items()
    ]


@pytest.mark.parametrize(
    ("versions", "chosen"),
    [
        pytest.param({"file": 1, "n1": 2, "n2": 2}, "file", id="standalone file before the majority"),
        pytest.param({"file1": 2, "file2": 2, "file3": 1}, "file3", id="last standalone file"),
        pytest.param({"n1": 2, "n2": 1, "n3": 1}, "n2", id="majority before the highest version"),
        pytest.param({"n1": 1, "n2": 3, "n3": 2}, "n2", id="highest version breaks a tie"),
        pytest.param({"n1": 1, "n2": 1}, "n1", id="first of equal copies"),
    ],
)
def test_copy_is_chosen_by_precedence(versions, chosen):
    assert choose_cluster(copies(**versions)).name == chosen


def test_input_without_a_configuration_has_no_chosen_copy():
    assert choose_cluster([]) is None


@pytest.mark.parametrize(
    ("settings", "listed"),
    [
        pytest.param(["token: 5000"], ["totem.token"], id="shared setting"),
        pytest.param(["nodeid: 3"], [], id="local setting"),
        pytest.param(
            ["token: 5000", "join: 60", "hold: 200", "merge: 300"],
            ["totem.hold, totem.join, totem.merge, totem.token"],
            id="four keys",
        ),
        pytest.param(
            ["token: 5000", "join: 60", "hold: 200", "merge: 300", "window_size: 40"],
            ["totem.hold, totem.join, totem.merge, totem.token and more"],
            id="five keys",
        ),
    ],
)
def test_difference_lists_the_shared_settings_that_differ(settings, listed):
    differences = cluster_differences([copy("n1", *settings), copy("n2"), copy("n3")])
    assert [(entry.file, entry.reason) for entry in differences] == [
        ("n1", f"this file differs in {keys} from n2, which the model uses for all nodes") for keys in listed
    ]
