"""corosync.conf and cluster.conf as customers have them: what they say, and what is wrong with them."""

import codecs
from ipaddress import IPv4Address
from pathlib import Path

import pytest

from _mcast.config.cluster import Program, Transport
from _mcast.errors import ScenarioError
from _mcast.net.protocols.totem.group import group_of
from _mcast.scenario.cluster_config.read import MAX_BYTES, read

FILE = Path("corosync.conf")
COROSYNC = """\
# three nodes
totem {
  version: 2
  cluster_name: pve
  config_version: 4
  transport: udp
  netmtu: 1400
  token: 1000
  interface {
    linknumber: 0
    mcastaddr: 239.192.3.20
    mcastport: 5407
    ttl: 2
  }
}
nodelist {
  node {
    name: n1
    nodeid: 1
    quorum_votes: 1
    ring0_addr: 10.0.0.1
  }
  node {
    name: n2
    nodeid: 2
    quorum_votes: 2
    ring0_addr: 10.0.0.2
  }
}
quorum {
  provider: corosync_votequorum
}
"""
CMAN = """\
<?xml version="1.0"?>
<cluster name="old" config_version="7">
  <totem netmtu="2044" token="5000"/>
  <cman transport="udpu" port="5409" two_node="1" expected_votes="1">
    <multicast addr="239.192.1.2" ttl="3"/>
  </cman>
  <clusternodes>
    <clusternode name="a" nodeid="1" votes="1"><fence/></clusternode>
    <clusternode name="b" nodeid="2"/>
  </clusternodes>
</cluster>
"""


def wrong(text, file=FILE):
    with pytest.raises(ScenarioError) as caught:
        read(text, file)
    return [f"{one.line}:{one.column} {one.message}" for one in caught.value.problems]


def test_corosync_conf_is_parsed():
    config = read(COROSYNC, FILE)
    assert (config.program, config.name, config.transport) == (Program.COROSYNC, "pve", Transport.UDP)
    assert (config.group, config.port, config.ttl) == (IPv4Address("239.192.3.20"), 5407, 2)
    assert (config.net_mtu, config.version, config.times.token_s) == (1400, 4, 1.0)
    assert [(node.name, node.node_id, node.votes) for node in config.nodes] == [("n1", 1, 1), ("n2", 2, 2)]
    assert config.remarks == ()


def test_cluster_conf_is_parsed():
    config = read(CMAN, FILE)
    assert (config.program, config.name, config.transport) == (Program.CMAN, "old", Transport.UDPU)
    assert (config.group, config.port, config.ttl) == (IPv4Address("239.192.1.2"), 5409, 3)
    assert (config.net_mtu, config.version, config.times.token_s) == (2044, 7, 5.0)
    assert [(node.name, node.votes) for node in config.nodes] == [("a", 1), ("b", 1)]


@pytest.mark.parametrize("text", [COROSYNC, CMAN])
@pytest.mark.parametrize(
    "saved",
    [
        lambda text: codecs.BOM_UTF8 + text.encode(),
        lambda text: text.encode("utf-16"),
        lambda text: text.replace("\n", "\r\n").encode(),
        lambda text: text.replace("  ", "\t").encode(),
        lambda text: text.replace(" ", "\u00a0").replace("?xml\u00a0", "?xml ").encode(),
        lambda text: "\n".join(f"> {line}" for line in text.splitlines()).encode(),
        lambda text: f"```\n{text}```\n".encode(),
    ],
    ids=["mark", "utf-16", "crlf", "tabs", "hard-spaces", "mail", "fence"],
)
def test_editor_encodings_and_paste_artefacts_are_tolerated(text, saved, tmp_path):
    file = tmp_path / "saved.conf"
    file.write_bytes(saved(text))
    assert read(file.read_bytes(), file) == read(text, file)


def test_prompt_and_typographic_quotes_are_tolerated():
    pasted = "root@a:~# cat /etc/pve/cluster.conf\n" + CMAN.replace('"old"', "\u201cold\u201d")
    assert read(pasted, FILE) == read(CMAN, FILE)
    pasted = "root@n1:~# cat /etc/corosync/corosync.conf\n" + COROSYNC
    config = read(pasted, FILE)
    assert config.nodes == read(COROSYNC, FILE).nodes
    assert "root@n1 is outside any section, so corosync ignores it" in config.remarks[0].message


def test_unknown_keys_are_reported_with_suggestion():
    (remark,) = read(COROSYNC.replace("token:", "tokn:"), FILE).remarks
    assert str(remark) == (
        'corosync.conf:8:3: corosync ignores the unknown key tokn in totem; did you mean "token"?'
    )
    (remark,) = read(CMAN.replace("netmtu", "net_mtu"), FILE).remarks
    assert (
        remark.message == 'cman does not recognise the attribute net_mtu in <totem>; did you mean "netmtu"?'
    )


@pytest.mark.parametrize(
    ("old", "new", "said"),
    [
        ("transport: udp", "transport: upd", "6:3 unsupported transport 'upd' (supported: udp, udpu, knet)"),
        ("239.192.3.20", "10.0.0.1", "11:5 mcastaddr: 10.0.0.1 is not a multicast address"),
        ("5407", "70000", "12:5 mcastport: expected a number from 0 to 65535, got '70000'"),
        (
            "token: 1000",
            "token: 100",
            (
                "8:3 corosync would not start, because the token timeout is too short for the number of "
                "retransmits; use at least 126 ms"
            ),
        ),
        ("nodeid: 2", "nodeid: 1", "25:5 corosync would not start, because nodeid 1 is used twice"),
        ("quorum {", "quorum { provider: x", '30:1 unexpected text after "{"; move it to a separate line'),
        ("# three nodes", "}", '1:1 unexpected "}": no section is open'),
        ("# three nodes", "three nodes", '1:1 expected "key: value" or the start or end of a section'),
        (
            "  version: 2",
            "  version: 2" + " " * 600,
            "3:3 the line is longer than corosync's limit of 510 bytes",
        ),
    ],
)
def test_errors_that_corosync_rejects_are_reported(old, new, said):
    (message,) = wrong(COROSYNC.replace(old, new, 1))
    assert message.startswith(said)


def test_unclosed_section_is_reported():
    assert wrong(COROSYNC.rstrip().removesuffix("}"))[0].startswith("30:1 the section quorum is never closed")


def test_udp_without_cluster_name_or_group_is_rejected():
    text = COROSYNC.replace("cluster_name", "# cluster_name").replace("mcastaddr", "# mcastaddr")
    assert "the udp transport has no multicast group" in wrong(text)[0]


@pytest.mark.parametrize(
    ("text", "said"),
    [
        (
            '<!DOCTYPE a [<!ENTITY b SYSTEM "/etc/passwd">]><cluster name="&b;"/>',
            "document type declarations are not supported because they can include other content",
        ),
        ("<cluster><cman></cluster>", "invalid XML: mismatched tag"),
        ('<cluster><cman transport="tcp"/></cluster>', "transport: cman does not support 'tcp'"),
        (
            '<cluster><clusternodes><clusternode nodeid="1"/></clusternodes></cluster>',
            "this clusternode element has no name attribute",
        ),
    ],
)
def test_xml_errors_are_reported(text, said):
    assert said in wrong(text)[0]


def test_oversized_file_is_rejected():
    assert (
        "the file is larger than 1,000,000 bytes, which is too large for a cluster configuration"
        in wrong(" " * (MAX_BYTES + 1))[0]
    )


@pytest.mark.parametrize(
    ("name", "group"),
    [("clustername", "239.192.73.188"), ("pve", "239.192.3.20"), ("hacluster", "239.192.204.129")],
)
def test_group_is_derived_from_cluster_name(name, group):
    assert str(group_of(name)) == group


def test_different_names_may_share_a_group():
    assert group_of("node1") == group_of("pve39")
    assert str(group_of("ptest", version=6)) == "ff15::d8e"
