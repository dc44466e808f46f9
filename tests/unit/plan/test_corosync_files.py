"""Planning and launching a cluster whose nodes have their own corosync.conf."""

import json

import pytest

from _mcast.config.cluster import Transport
from _mcast.engine.common.corosync_config import node_files
from _mcast.engine.common.corosync_log import CorosyncLines
from _mcast.engine.runner import plan_file
from _mcast.errors import ScenarioError
from _mcast.plan.build import build_all
from _mcast.scenario.cluster_config.corosync_safety import unsafe_lines

CONFIG, KEY, HOSTS = "/etc/corosync/corosync.conf", "/etc/corosync/authkey", "/etc/hosts"


def corosync_conf(totem="", ids=(30, 10, 20), node="name: n{0}\nring0_addr: 10.0.0.{0}"):
    nodes = "".join(f"node {{\nnodeid: {id_}\n{node.format(n)}\n}}\n" for n, id_ in enumerate(ids, 1))
    return f"totem {{\nversion: 2\ncluster_name: pve\n{totem}\n}}\nnodelist {{\n{nodes}}}\n"


@pytest.fixture
def plan_of(tmp_path):
    def build(*files, commands=(), timeline=(), **keys):
        nodes = {
            f"n{n}": {
                "nics": {f"eth{net}": {"on": "sw", "address": f"10.0.{net}.{n}/24"} for net in (0, 1)},
                "linux": {"files": own, "commands": [command.format(n) for command in commands]},
            }
            for n, own in enumerate(files, 1)
        }
        scenario = {
            "scenario": "Nodes with files",
            "source": "a test",
            "network": {"switches": {"sw": {"profile": "class-d"}}, "nodes": nodes},
            "traffic": {"ring": {"corosync": "all", "tool": "system", **keys}},
            "timeline": timeline,
            "expect": [{"cluster": "ring", "at": "10s", "ring": "whole"}],
        }
        path = tmp_path / "a.scenario.yaml"
        path.write_text(json.dumps(scenario, indent=1))
        return build_all(path)[0]

    return build


@pytest.mark.parametrize(
    ("node", "files", "commands"),
    [
        ("name: n{0}.example.org\nring0_addr: 192.0.2.{0}", {}, ()),
        ("name: pve{0}\nring0_addr: 10.0.1.{0}", {}, ()),
        ("ring0_addr: pve{0}", {HOSTS: "".join(f"10.0.0.{n} x pve{n} # y\n" for n in (1, 2, 3))}, ()),
        ("ring0_addr: 192.0.2.{0}", {}, ("ip address add 192.0.2.{0}/24 dev eth0",)),
    ],
    ids=["host name", "address", "hosts file", "added address"],
)
def test_each_node_takes_its_id_from_its_entry_in_the_node_list(plan_of, node, files, commands):
    (cluster,) = plan_of(*[{CONFIG: corosync_conf(node=node), **files}] * 3, commands=commands).tools
    assert cluster.installed_ids == {"n1": 30, "n2": 10, "n3": 20}


def test_plan_has_the_transport_and_all_links_of_the_files(plan_of, tmp_path):
    node = "name: n{0}\nring0_addr: 10.0.1.{0}\nring1_addr: 10.0.0.{0}\nring3_addr: 192.0.2.{0}"
    usual, odd = corosync_conf(node=node), corosync_conf("transport: udpu")
    plan = plan_of({CONFIG: odd}, {CONFIG: usual}, {CONFIG: usual})
    (cluster,) = plan.tools
    assert (cluster.transport, cluster.on("n1").transport) == (Transport.KNET, Transport.UDPU)
    assert [link.number for link in cluster.knet.links] == [0, 1, 3]
    assert cluster.endpoints(cluster.knet.links[0]) == ("n1", "n2.eth1", "n3.eth1")
    assert plan.assumptions == ()
    (tmp_path / "plan.json").write_text(plan_file.dump(plan))
    assert plan_file.load(tmp_path / "plan.json").tools == plan.tools


@pytest.mark.parametrize(
    ("keys", "reason"),
    [
        ({"transport": "knet", "cluster_name": "pve"}, None),
        ({"transport": "udpu"}, "this key is ignored"),
        ({"token": "1s"}, "this key is ignored"),
        ({"tool": "native"}, 'only used with "tool: system"'),
    ],
)
def test_ignored_keys_and_files_are_reported_as_assumptions(plan_of, keys, reason):
    reasons = [found.reason for found in plan_of(*[{CONFIG: corosync_conf()}] * 3, **keys).assumptions]
    assert any(reason in text for text in reasons) if reason else reasons == []


@pytest.mark.parametrize(
    "section",
    [
        "logging {\nlogfile: /tmp/example\n}",
        "resources {\nwatchdog_device: /dev/example\n}",
        "quorum {\ndevice {\nheuristics {\nexec_a: /bin/true\n}\n}\n}",
        "system {\nstate_dir: /tmp/example\n}",
    ],
)
def test_settings_that_affect_the_host_are_rejected(plan_of, section):
    with pytest.raises(ScenarioError, match=r"line \d+ of /etc/corosync/corosync.conf on n2 .* not allowed"):
        plan_of({}, {CONFIG: corosync_conf() + section})


def test_own_files_replace_only_the_generated_files_of_their_node(plan_of):
    own = {CONFIG: corosync_conf("netmtu: invalid"), KEY: "a" * 128, HOSTS: "10.0.0.1 n1"}
    plan = plan_of(own, {KEY: "b" * 128}, {}, transport="knet", cipher="aes256", hash="sha256")
    first, second, third = (node_files(plan, plan.tools[0], host) for host in ("n1", "n2", "n3"))
    assert first[CONFIG].startswith(own[CONFIG].rstrip())
    assert "sched_rr: no" in first[CONFIG]
    assert (first[KEY], first[HOSTS], second[KEY]) == (own[KEY], own[HOSTS], "b" * 128)
    assert second[CONFIG] == third[CONFIG]
    assert unsafe_lines(third[CONFIG]) == ()  # in particular, no inline key overrides the key file
    assert third[KEY] not in (first[KEY], second[KEY])


@pytest.mark.parametrize(("host", "member"), [("n1", "n2"), ("n2", "n2"), ("n3", "n3")])
def test_duplicate_node_id_stands_for_the_logging_node_if_it_has_that_id(plan_of, host, member):
    usual = {CONFIG: corosync_conf()}
    lines = CorosyncLines(plan_of(usual, usual, {CONFIG: corosync_conf(ids=(30, 20, 10))}).tools[0])
    lines.feed(f"application: host {host} id={30 if host == 'n1' else 10}")
    (ring,) = lines.feed("notice  [TOTEM ] A new membership (a.5) was formed. Members joined: 10")
    assert ring.members == (member,)


def with_device(tls="tls: off"):
    net = f"net {{\nhost: 10.0.0.3\nport: 5500\nalgorithm: lms\n{tls}\n}}"
    return {CONFIG: f"{corosync_conf()}quorum {{\ndevice {{\nmodel: net\nvotes: 2\n{net}\n}}\n}}\n"}


def replace_config(text):
    return [{"at": "5s", "linux": {"node": "n1", "files": {CONFIG: text}}}]


def test_server_runs_on_the_port_of_any_file_that_has_a_quorum_device(plan_of):
    plain = {CONFIG: corosync_conf()}
    plan = plan_of(plain, plain, with_device(), quorum_device="n3")
    (cluster,) = plan.tools
    assert (cluster.qnetd_host, cluster.quorum.device.port, plan.assumptions) == ("n3", 5500, ())
    assert cluster.on("n1").quorum.device is None


@pytest.mark.parametrize(
    ("tls", "keys"), [("tls: off", {}), ("tls: on", {"quorum_device": "n3"}), ("", {"quorum_device": "n3"})]
)
def test_quorum_device_needs_a_server_and_no_tls(plan_of, tls, keys):
    with pytest.raises(ScenarioError, match="quorum device"):
        plan_of(*[with_device(tls)] * 3, **keys)


def test_replaced_file_applies_from_the_time_of_its_step(plan_of):
    old, new = corosync_conf("config_version: 1"), corosync_conf("config_version: 2")
    plan = plan_of(*[{CONFIG: old, KEY: "a" * 128}] * 3, timeline=replace_config(new))
    before, after = (node_files(plan, plan.tools[0], "n1", at_s) for at_s in (4, 5))
    assert before[CONFIG].startswith(old)
    assert after[CONFIG].startswith(new)
    assert (after[KEY], plan.assumptions) == ("a" * 128, ())
    assert node_files(plan, plan.tools[0], "n2", 5)[CONFIG].startswith(old)


def test_unsafe_setting_in_a_replaced_file_is_rejected(plan_of):
    with pytest.raises(ScenarioError, match="not allowed"):
        plan_of({}, {}, timeline=replace_config(corosync_conf() + "logging {\nlogfile: /tmp/example\n}"))


def test_link_that_a_replaced_file_adds_is_planned_without_an_assumption(plan_of):
    new = corosync_conf(node="name: n{0}\nring0_addr: 10.0.0.{0}\nring1_addr: 10.0.1.{0}")
    plan = plan_of(*[{CONFIG: corosync_conf()}] * 3, timeline=replace_config(new))
    assert not plan.assumptions
    assert [link.number for link in plan.tools[0].configurations[-1].knet.links] == [0, 1]
