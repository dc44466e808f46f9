"""The version of corosync that runs each file, its defaults, and the settings that it keeps at a reload."""

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast_site.changes.needs import reloading
from _mcast_site.changes.needs.cluster_versions import (
    NoClusterError,
    has_redundant_ring,
    installed_version,
    resolve_clusters,
    version_assumptions,
    version_errors,
)
from support.sites.editing import sub, write
from support.tables import row
from tests.unit.changes.needs.site_parts import (
    NO_COROSYNC_CONF,
    NO_NODE_FILES,
    NO_SWITCH,
    cluster_conf,
    corosync_banner,
    hosts_file,
)
from tests.unit.changes.needs.three_nodes import SECOND_LINK, combined, interfaces, quorum, totem, transport

ONLY_COROSYNC = combined(NO_SWITCH, NO_NODE_FILES)
UDPU, CMAN = transport("udpu"), cluster_conf()
REDUNDANT_RING = combined(UDPU, totem("rrp_mode: passive"), SECOND_LINK)
RELEASE_2, RELEASE_3 = corosync_banner("2.4.5"), corosync_banner("3.1.7", "n2")
RELEASE_3_0 = corosync_banner("3.0.4")


@pytest.fixture
def load(cached_cluster):
    """Return a function that loads an edited corosync.conf without any hosts or switches."""
    return lambda *edits: cached_cluster.site([ONLY_COROSYNC, *edits])


@pytest.mark.parametrize(
    ("edits", "major", "is_evident"),
    [
        row("cman runs corosync 1", [CMAN], 1, True),
        row("only corosync 3 has kronosnet", [], 3, True),
        row("only corosync 2 has a redundant ring", [REDUNDANT_RING], 2, True),
        row("udpu suits both versions", [UDPU], 3, False),
        row("a command shows the version", [UDPU, RELEASE_2], 2, True),
        row("the nodes show different versions", [UDPU, RELEASE_2, RELEASE_3], 3, False),
    ],
)
def test_installed_version(load, edits, major, is_evident):
    version = installed_version(load(*edits))
    assert (version.major, version.is_evident) == (major, is_evident)


@pytest.mark.parametrize(
    ("old", "new", "majors"),
    [
        row("an edit keeps the installed version", [UDPU, RELEASE_2], [UDPU], [2, 2]),
        row("a redundant ring does not downgrade corosync 3", [], [REDUNDANT_RING], [3, 3]),
        row("kronosnet implies an upgrade", [UDPU, RELEASE_2], [], [2, 3]),
        row("a file that already needed corosync 3 implies no upgrade", [RELEASE_2], [], [2, 2]),
        row("cman gives way to a file for corosync 2", [CMAN], [REDUNDANT_RING], [1, 2]),
        row("cman gives way to a file that suits both versions", [CMAN], [UDPU], [1, 3]),
    ],
)
def test_version_that_runs_each_file(load, old, new, majors):
    assert [config.major_version for config in resolve_clusters([load(*old), load(*new)])] == majors


def test_version_without_a_cluster_file_keeps_that_of_old(load):
    configs = resolve_clusters([load(), load(UDPU), load(NO_COROSYNC_CONF, RELEASE_3)])
    assert [config.transport for config in configs] == ["knet", "udpu", "knet"]


@pytest.mark.parametrize(
    ("edits", "token_s"),
    [
        row("the release is unknown", [], 3.65),
        row("3.1 has a default of 3 s", [RELEASE_3], 3.65),
        row("3.0 has a default of 1 s", [RELEASE_3_0], 1.65),
        row("one node with 3.0 decides", [RELEASE_3_0, RELEASE_3], 1.65),
    ],
)
def test_default_token_timeout_follows_the_release_of_old(load, edits, token_s):
    """corosync.conf(5): the third node adds the ``token_coefficient`` of 650 ms."""
    _, new = resolve_clusters([load(*edits), load()])
    assert new.token_s == pytest.approx(token_s)


def test_quorum_disk_cannot_be_evaluated(load):
    with pytest.raises(NoClusterError, match="quorum disk"):
        resolve_clusters([load(cluster_conf('<quorumd label="disk" votes="2"/>'))])


def test_cman_is_listed_with_its_version_and_its_unknown_fencing(load):
    site = load(CMAN)
    assumptions = version_assumptions(site, resolve_clusters([site]), "cluster.conf")
    codes = [assumption.code for assumption in assumptions]
    assert codes == [AssumptionCode.CLUSTER_DEFAULT, AssumptionCode.CLUSTER_SETTING]


@pytest.mark.parametrize(
    ("edits", "expected"),
    [
        row("two rings of corosync 2", [REDUNDANT_RING], True),
        row("two links of kronosnet", [SECOND_LINK], False),
    ],
)
def test_only_corosync_2_has_a_redundant_ring(load, edits, expected):
    (config,) = resolve_clusters([load(*edits)])
    assert has_redundant_ring(config) is expected


@pytest.mark.parametrize(
    ("old", "new", "is_error"),
    [
        row("a command shows corosync 3", [UDPU, RELEASE_3], [REDUNDANT_RING], True),
        row("a command shows corosync 2", [UDPU, RELEASE_2], [REDUNDANT_RING], False),
        row("OLD has no cluster file", [NO_COROSYNC_CONF, RELEASE_3], [REDUNDANT_RING], False),
        row("NEW has no cluster file", [], [NO_COROSYNC_CONF, RELEASE_3], False),
    ],
)
def test_settings_of_corosync_2_are_errors_only_if_corosync_3_must_run_them(load, old, new, is_error):
    assert any(version_errors(load(*old), load(*new))) is is_error


def test_name_of_the_quorum_server_is_resolved_regardless_of_case(load):
    device = quorum("device {\nmodel: net\nnet {\nhost: Witness\n}\n}")
    (config,) = resolve_clusters([load(device, hosts_file("n1", "10.0.10.99 witness"))])
    assert config.quorum.device.host == "10.0.10.99"


BOUND = combined(
    NO_SWITCH,
    transport("udp"),
    sub("corosync.conf", r"(?s)^nodelist.*", ""),
    totem("interface {\nringnumber: 0\nbindnetaddr: 10.0.10.0\n}"),
)


@pytest.mark.parametrize(
    ("edit", "last_address"),
    [
        row("a host is renumbered", sub(interfaces("n3"), "10.0.10.13", "10.0.10.33"), "10.0.10.33"),
        row(
            "a file that names no host is not a node",
            write("etc/network/interfaces", "auto eno1\niface eno1 inet static\n address 10.0.10.14/24\n"),
            "10.0.10.13",
        ),
    ],
)
def test_hosts_of_new_are_its_nodes_if_there_is_no_node_list(cached_cluster, edit, last_address):
    _, new = resolve_clusters([cached_cluster.site([BOUND]), cached_cluster.site([BOUND, edit])])
    assert [node.address for node in new.nodes] == ["10.0.10.11", "10.0.10.12", last_address]


SMALL_PACKETS = totem("netmtu: 1400")
ENCRYPTION = totem("crypto_cipher: aes256\ncrypto_hash: sha256")


@pytest.mark.parametrize(
    ("old", "new", "ignored"),
    [
        row("netmtu stays below the default", [UDPU, SMALL_PACKETS], [UDPU, SMALL_PACKETS], []),
        row("netmtu returns to the default", [UDPU, SMALL_PACKETS], [UDPU], ["netmtu"]),
        row("the default of ip_dscp is spelt out", [], [totem("ip_dscp: 0")], []),
    ],
)
def test_only_a_changed_value_is_ignored_at_a_reload(load, old, new, ignored):
    assert list(reloading.fixed_changes(*resolve_clusters([load(*old), load(*new)]))) == ignored


def test_reload_applies_the_other_settings_beside_an_ignored_one(load):
    running, file = resolve_clusters([load(), load(ENCRYPTION, totem("token: 5000\nip_dscp: 46"))])
    result = reloading.reloaded(running, file)
    settings = dict(result.settings)
    assert (settings["totem.token"], settings["totem.crypto_cipher"]) == ("5000", "aes256")
    assert "totem.ip_dscp" not in settings
    assert result.knet.cipher == "aes256"


def test_corosync_2_keeps_all_keys_of_its_encryption_at_a_reload(load):
    running, file = resolve_clusters([load(REDUNDANT_RING), load(REDUNDANT_RING, ENCRYPTION)])
    assert "crypto_hash" not in reloading.reloaded(running, file).text


def test_cman_keeps_its_file_if_a_reload_ignores_a_setting(load):
    running, file = resolve_clusters([load(CMAN), load(cluster_conf('<cman transport="udpu"/>'))])
    result = reloading.reloaded(running, file)
    assert (result.transport, result.text) == ("udp", running.text)


LONG_TOKEN, SHORT_TOKEN = totem("token: 20000"), totem("token: 3000")
SINGLE_PONG = totem("interface {\nlinknumber: 0\nknet_pong_count: 1\n}")


@pytest.mark.parametrize(
    ("edits", "new_token", "is_needed"),
    [
        row("kronosnet with a shorter token timeout", [SECOND_LINK, SINGLE_PONG], SHORT_TOKEN, True),
        row("the token timeout stays the same", [SECOND_LINK, SINGLE_PONG], LONG_TOKEN, False),
        row("udpu has no ping timers", [REDUNDANT_RING], SHORT_TOKEN, False),
    ],
)
def test_second_reload_is_needed_only_for_stale_ping_timers(load, edits, new_token, is_needed):
    running, file = resolve_clusters([load(*edits, LONG_TOKEN), load(*edits, new_token)])
    assert reloading.needs_second_reload(running, file) is is_needed
