"""Files of hosts and clusters as people have and paste them: what is read, and what is said to be unknown."""

import pytest

from _mcast_site.ingest.configs.base.line_coverage import LineStatus
from _mcast_site.ingest.configs.data import device_data
from _mcast_site.ingest.configs.read import read

BRIDGE = "auto vmbr0\niface vmbr0 inet static\n address 192.0.2.1/24\n bridge-ports eno1\n"


def of(text, platform=""):
    found = read(text, "file", platform)
    assert found is not None
    return found


def bridge(text):
    return device_data(of(text).device)["bridges"][0]


def unknown(text):
    return [
        (line.text.strip(), note)
        for line, fate, note in of(text).coverage
        if fate is LineStatus.NOT_UNDERSTOOD
    ]


# --- commands -----------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("command", "key", "value"),
    [
        ("( echo 1 > /sys/devices/virtual/net/$IFACE/bridge/multicast_querier )", "querier", "enabled"),
        ("echo 1 >/sys/class/net/vmbr0/bridge/multicast_querier || true", "querier", "enabled"),
        ("/bin/echo -n 0 > /sys/class/net/${IFACE}/bridge/multicast_snooping", "snooping", "disabled"),
        ("sh -c 'echo 0 > /sys/class/net/vmbr0/bridge/multicast_snooping'", "snooping", "disabled"),
        ("echo 0 | tee /sys/class/net/vmbr0/bridge/multicast_snooping >/dev/null", "snooping", "disabled"),
        (
            "[ -e /sys/class ] && echo 2 > /sys/class/net/$IFACE/bridge/multicast_router",
            "router",
            "permanent",
        ),
        ("echo 4096 > /sys/class/net/$IFACE/bridge/hash_max; ip link set $IFACE mtu 9000", "mtu", 9000),
        ("echo 4096 > /sys/class/net/$IFACE/bridge/hash_max", "hash_max", 4096),
        ("ip link set dev vmbr0 type bridge mcast_querier 1 mcast_igmp_version 3", "igmp_version", 3),
        ("/sbin/ip link set vmbr0 type bridge mcast_query_interval 1250", "query_interval", 12.5),
        ("ip link set vmbr0 up multicast off", "multicast", "disabled"),
        ("ifconfig $IFACE mtu 2044", "mtu", 2044),
    ],
)
def test_up_command_changes_bridge_setting(command, key, value):
    for when in ("up", "post-up"):
        assert bridge(f"{BRIDGE} {when} {command}\n")[key] == value


@pytest.mark.parametrize(
    "command",
    [
        "for b in vmbr0 vmbr1; do echo 0 > /sys/class/net/$b/bridge/multicast_snooping; done",
        "echo 0 > /sys/class/net/vmbr*/bridge/multicast_snooping",
        "echo maybe > /sys/class/net/vmbr0/bridge/multicast_snooping",
        "ip link set vmbr0 type bridge mcast_new_thing 1",
        "brctl setmcsnoop vmbr0 0 # mcast",
        "/usr/local/bin/fix-multicast vmbr0",
        "echo $(cat /etc/mcast) > /sys/class/net/vmbr0/bridge/multicast_snooping",
    ],
)
def test_unrecognised_command_is_reported_and_changes_nothing(command):
    text = f"{BRIDGE} post-up {command}\n"
    assert bridge(text) == bridge(BRIDGE)
    assert [line for line, _ in unknown(text)] == [f"post-up {command}"]


@pytest.mark.parametrize("line", ["down {}", "pre-down {}", "post-down {}", "# post-up {}"])
def test_down_hooks_and_comments_are_ignored(line):
    text = BRIDGE + line.format("echo 0 > /sys/class/net/vmbr0/bridge/multicast_snooping") + "\n"
    assert (bridge(text), unknown(text)) == (bridge(BRIDGE), [])


def test_interfaces_created_by_commands_are_parsed():
    text = (
        "iface vx10 inet manual\n"
        " pre-up ip link add vx10 type vxlan id 10 group 239.1.1.1 dstport 0 dev eno2 || true\n"
        " pre-up ip link add link eno1 name cluster type vlan id 44\n"
        " pre-up ip link add br7 type bridge mcast_querier 1\n"
        " pre-up ip link add veth0 type veth peer name veth1\n"
    )
    found = device_data(of(text).device)
    assert found["tunnels"] == [{"tunnel": "vx10", "vni": 10, "group": "239.1.1.1", "over": "eno2"}]
    assert found["vlan_ifs"] == [{"if": "cluster", "vlan": 44, "over": "eno1"}]
    assert (found["bridges"][0]["bridge"], found["bridges"][0]["querier"]) == ("br7", "enabled")
    assert [line for line, _ in unknown(text)] == ["pre-up ip link add veth0 type veth peer name veth1"]


def test_querier_has_no_effect_without_snooping():
    text = BRIDGE + " bridge-mcsnoop 0\n bridge-mcquerier 1\n"
    assert bridge(text)["querier"] == "enabled-without-effect"


# --- as it is pasted ----------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "pasted",
    [
        lambda text: text.replace("\n", "\r\n"),
        lambda text: text.replace("\n ", "\n"),
        lambda text: text.replace("\n ", "\n\t"),
        lambda text: "root@pve1:~# cat /etc/network/interfaces\n" + text + "root@pve1:~# ",
        lambda text: "# cat /etc/network/interfaces\n" + text,
        lambda text: text.replace("bridge-ports", "bridge_ports"),
        lambda text: text.replace("bridge-ports eno1", "bridge-ports \\\n  eno1"),
        lambda text: text.replace("192.0.2.1/24", "192.0.2.1\n netmask 255.255.255.0"),
        lambda text: "cat > /etc/network/interfaces <<EOF\n" + text + "EOF\n",
        lambda text: "cat << EOF | sudo tee /etc/network/interfaces\n" + text + "EOF\n",
    ],
)
def test_editor_and_paste_artefacts_are_tolerated(pasted):
    text = pasted(BRIDGE)
    assert (bridge(text), unknown(text)) == (bridge(BRIDGE), [])


def test_masked_values_are_accepted():
    text = BRIDGE.replace("192.0.2.1/24", "<REDACTED>") + "iface eno2 inet static\n address x.x.x.x\n"
    assert bridge(text)["address"] == "masked"


def test_inline_comment_is_not_parsed_as_port():
    text = BRIDGE.replace("eno1", "eno1 # to rack 4")
    assert bridge(text)["ports"] == "eno1"
    notes = [note for _, _, note in of(text).coverage if note]
    assert notes == [
        "ifupdown does not support inline comments and treats the text after # as part of the value"
    ]


def test_source_directive_is_reported_but_not_followed():
    assert unknown(BRIDGE + "source /etc/passwd\n") == [
        ("source /etc/passwd", "this line includes other files that are not part of the input")
    ]


@pytest.mark.parametrize("heading", ["root@pve2:~# cat /etc/network/interfaces", "=== pve2 ===", "pve2:"])
def test_lines_from_second_host_are_reported_and_ignored(heading):
    text = f"root@pve1:~# cat /etc/network/interfaces\n{BRIDGE}{heading}\n{BRIDGE.replace('eno1', 'eno7')}"
    assert bridge(text)["ports"] == "eno1"
    assert {note for _, note in unknown(text)} == {
        "this line belongs to another host (pve2); put each host in a separate file"
    }


# --- other kinds --------------------------------------------------------------------------------------------


def test_netdev_without_network_files_has_unknown_ports():
    found = bridge("[NetDev]\nName=br0\nKind=bridge\n")
    assert (found["ports"], found["snooping"]) == ("unknown", "default-enabled")


def test_bridge_section_in_network_file_applies_to_port():
    found = bridge("[Match]\nName=eno1\n[Network]\nBridge=br0\n[Bridge]\nMulticastFlood=no\n")
    assert found["port_options"] == {"eno1": {"flood_unknown": "disabled"}}
    assert found["snooping"] == "unknown"


def test_bridge_settings_without_bridge_name_are_not_understood():
    assert [line for line, _ in unknown("[Bridge]\nMulticastSnooping=no\n")] == ["MulticastSnooping=no"]


@pytest.mark.parametrize(
    "wrong", ["network:\n  bridges:\n br0: {}\n", "network:\n  bridges: {br0: !!x {}}\n"]
)
def test_invalid_yaml_yields_no_used_lines(wrong):
    found = of(wrong, "netplan")
    assert found.device.bridges == {}
    assert found.coverage.counts()[LineStatus.USED] == 0


def test_corosync_3_has_no_multicast_group():
    text = "totem {\n  cluster_name: c\n  interface {\n    linknumber: 0\n  }\n}\n"
    cluster = device_data(of(text).device)["cluster"]
    assert (cluster["transport"], cluster["transport_by"]) == ("knet", "default")
    assert cluster["rings"] == [{"ring": 0}]


def test_each_ring_has_separate_multicast_group():
    node = "node {\nring0_addr: 192.0.2.1\nring1_addr: 198.51.100.1\n}\n"
    text = f"totem {{\ncluster_name: clustername\ntransport: udp\n}}\nnodelist {{\n{node}}}\n"
    cluster = device_data(of(text).device)["cluster"]
    assert [ring["group"] for ring in cluster["rings"]] == ["239.192.73.188", "239.192.73.189"]


def test_invalid_xml_lines_are_not_understood():
    found = of('<cluster name="a">\n<cman transport="udpu">\n</cluster>\n')
    assert found.device.cluster is None
    assert found.coverage.counts()[LineStatus.NOT_UNDERSTOOD] == 3


def test_port_settings_are_parsed_without_bridge_stanza():
    text = "iface swp1\n bridge-access 44\n bridge-portmcrouter 2\n"
    found = device_data(of(text, "linux-ifupdown2").device)
    assert found["ports"] == [{"port": "swp1", "mode": "access", "vlan": 44, "router": "permanent"}]


def test_ifupdown2_only_options_are_marked():
    notes = {line.text.strip(): note for line, _, note in of(BRIDGE + " bridge-mcsnoop no\n").coverage}
    assert notes["bridge-mcsnoop no"] == "this option is supported by ifupdown2 but not by ifupdown"
    assert notes["bridge-ports eno1"] == ""
