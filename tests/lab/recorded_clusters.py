"""Records the archives of three hosts that were built with plain commands.

Run it as a script, with a folder and a JSON object that maps each case to the extra commands of its hosts.
"""

import json
import sys
from dataclasses import replace
from datetime import datetime
from functools import cache
from pathlib import Path

from _mcast_site.collect import state
from _mcast_site.collect.agent import answer_all
from _mcast_site.collect.archive import Collection, write_archive
from _mcast_site.collect.items import Item
from _mcast_site.collect.kernel_state import collect_kernel_state
from _mcast_site.collect.node import inspect_node
from tests.lab.restored_hosts import Namespace, shell

NODES = "".join(f"node {{\nname: n{n}\nnodeid: {n}\nring0_addr: 10.0.0.{n}\n}}\n" for n in (1, 2, 3))
COROSYNC = f"""\
totem {{
version: 2
cluster_name: prod
transport: udpu
token: 600
token_coefficient: 0
}}
nodelist {{
{NODES}}}
quorum {{
provider: corosync_votequorum
}}
"""
KEEPALIVED = """\
vrrp_instance web {{
    state BACKUP
    interface e0
    virtual_router_id 51
    priority {priority}
    advert_int 1
    virtual_ipaddress {{
        10.0.0.100/32
    }}
}}
"""
STATUS = """\
Quorum information
------------------
Quorum provider:  corosync_votequorum
Nodes:            {count}
Node ID:          {own}
Ring ID:          {first}.d
Quorate:          {quorate}

Votequorum information
----------------------
Expected votes:   3
Highest expected: 3
Total votes:      {count}
Quorum:           2

Membership information
----------------------
    Nodeid      Votes Name
{members}
"""


def file_item(path, text):
    return Item(path=f"files{path}", file=path, status="ok", text=text)


def corosync_items(number, *, is_whole):
    """Return the configuration, and a status in which n3 is alone unless the cluster is whole."""
    members = (1, 2, 3) if is_whole else (3,) if number == 3 else (1, 2)
    rows = "\n".join(f"{n:10} {1:10} n{n}{' (local)' * (n == number)}" for n in members)
    quorate = "No" if len(members) == 1 else "Yes"
    status = STATUS.format(count=len(members), own=number, first=members[0], quorate=quorate, members=rows)
    return [
        file_item("/etc/corosync/corosync.conf", COROSYNC),
        Item(
            path="commands/corosync-quorumtool.txt",
            command="corosync-quorumtool -s",
            status="ok",
            text=status,
        ),
    ]


@cache
def network_items(number, commands):
    """Build a host with some extra commands, and collect its state. Most cases share their intact hosts."""
    host = Namespace(["e0"])
    host.build(
        f"ip link set dev lo up; ip link set dev e0 up; ip address add 10.0.0.{number}/24 dev e0\n{commands}"
    )
    while "UP" not in shell("ip -br link show dev e0").split():
        pass
    node = inspect_node(answer_all)
    items = [item for item in state.collect_network(answer_all, node) if "ethtool" not in item.path]
    items += collect_kernel_state(answer_all, node)
    rules = Item(path="commands/nft-ruleset.txt", command="nft list ruleset", status="ok")
    return (*items, replace(rules, text=shell("nft list ruleset")))


def record(case, extra, folder):
    for number in (1, 2, 3):
        items = list(network_items(number, extra.get(f"n{number}", "")))
        if case.startswith("corosync"):
            items += corosync_items(number, is_whole=case.startswith("corosync-whole"))
        if case.startswith("keepalived"):
            items.append(
                file_item("/etc/keepalived/keepalived.conf", KEEPALIVED.format(priority=110 - number))
            )
        folder.mkdir(exist_ok=True)
        now = datetime.now().astimezone()
        write_archive(Collection(host=f"n{number}", time=now, items=tuple(items)), folder)


if __name__ == "__main__":
    for name, commands in json.loads(sys.argv[2]).items():
        record(name, commands, Path(sys.argv[1], name))
