"""The real tools accept the rendered openings, and their undo commands remove the rules."""

import os
import re

import pytest

from _mcast.config.linux_commands import HANDLE, command
from _mcast.engine.netns.hosts.commands import run_commands
from _mcast.engine.netns.linux.namespaces import create_namespace, inside
from _mcast.engine.netns.linux.tools import find_tool
from _mcast.engine.netns.linux.userns import has_capabilities
from _mcast_site.model.openings import (
    ADDRESS_RESOLUTION,
    ALL_GROUPS,
    MEMBERSHIP,
    PATH_MTU_DISCOVERY,
    ChainAddress,
    Opening,
)

pytestmark = [
    pytest.mark.lab,
    pytest.mark.skipif(not has_capabilities(), reason="needs CAP_NET_ADMIN, CAP_NET_RAW and CAP_SYS_ADMIN"),
    pytest.mark.skipif(
        not all(map(find_tool, ("nft", "iptables-nft", "ebtables-nft"))),
        reason="nft or iptables is not installed; fix: apt-get install nftables iptables",
    ),
]
GROUPS = {4: "239.1.2.3", 6: "ff15::3"}
PEERS = {4: ("10.0.0.1", "10.0.0.2"), 6: ("fd00::1", "fd00::2")}


def openings(version):
    return [
        MEMBERSHIP[version],
        ADDRESS_RESOLUTION[version],
        PATH_MTU_DISCOVERY[version],
        Opening(version=version, destinations=(ALL_GROUPS[version],)),
        Opening(version=version, protocol=17, sources=PEERS[version], ports=(5404, 5405)),
        Opening(version=version, protocol=6, ports=(5403,), is_source_port=True),
        Opening(version=version, protocol=6, ports=(5403,), is_source_port=True, sources=PEERS[version][:1]),
        Opening(version=version, protocol=17, destinations=(GROUPS[version],)),
        Opening(version=version, protocol=17, destinations=(GROUPS[version],), ports=(5004,)),
        Opening(version=version, protocol=112, destinations=PEERS[version]),
        Opening(version=version, sources=PEERS[version], is_fragment=True),
    ]


@pytest.fixture
def run():
    """A function that runs a command in a new namespace, and returns its output."""
    namespace = create_namespace()

    def run_command(line):
        with inside(namespace):
            (result,) = run_commands([line])
        assert not result.error, line
        return result.output

    yield run_command
    os.close(namespace)


@pytest.mark.parametrize(
    ("tool", "family", "version"),
    [
        *(("nft", family, version) for family in ("inet", "bridge", "netdev") for version in (4, 6)),
        ("iptables-nft", "ip", 4),
        ("ip6tables-nft", "ip6", 6),
        ("ebtables-nft", "bridge", 4),
        ("ebtables-nft", "bridge", 6),
    ],
)
def test_every_opening_is_inserted_and_removed(run, tool, family, version):
    chain = ChainAddress(tool, family, "filter", "own")
    create = command("nft", f"add table {family} filter; add chain {family} filter own")
    run(create if tool == "nft" else chain.xtables("-N"))
    listing = command("nft", "list", "ruleset")
    before = run(listing)
    for match in (match for opening in openings(version) for match in chain.matches(opening)):
        insert, undo = chain.insertion(match)
        handles = re.findall(r"# handle (\d+)", run(insert))
        assert run(listing) != before
        run(command(*(handles[0] if word == HANDLE else word for word in undo.argv)))
        assert run(listing) == before
