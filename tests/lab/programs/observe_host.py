"""Print the network state that a program can observe, one fact per line. It runs on the hosts of a lab."""

# ruff: noqa: T201

import json
import subprocess
from pathlib import Path

LINK_KEYS = ("ifindex", "flags", "mtu", "qdisc", "operstate", "txqlen", "promiscuity", "gso_max_segs")
LISTINGS = (
    "ip -4 route show table all",
    "ip -6 route",
    "ip rule",
    "ip neighbour show nud permanent",
    "tc qdisc",
    "nft list ruleset",
    "ss --no-header --all --packet",
)


def output(command):
    return subprocess.run(command.split(), capture_output=True, text=True, check=True).stdout


def print_links():
    links = json.loads(output("ip -json -details address"))
    print("order", *(link["ifname"] for link in links if "master" not in link))
    for link in links:
        for key in LINK_KEYS:
            print("link", link["ifname"], key, link.get(key))
        for address in link["addr_info"]:
            # A link-local address derives from the MAC address, which differs.
            local = "link-local" if address["scope"] == "link" else address["local"]
            state = "tentative" if address.get("tentative") else "usable"
            print(
                "address", link["ifname"], f"{local}/{address['prefixlen']}", address.get("broadcast"), state
            )
            if address.get("nodad"):
                print("address", link["ifname"], local, "nodad")


def print_sysctls():
    for setting in Path("/proc/sys/net").rglob("*"):
        is_random = setting.name.endswith(("_key", "secret"))
        if not is_random and setting.is_file() and setting.stat().st_mode & 0o400:
            try:
                print("sysctl", setting.relative_to("/proc/sys"), *setting.read_text().split())
            except OSError as error:
                print("sysctl", setting.relative_to("/proc/sys"), error.strerror)


if __name__ == "__main__":
    print_links()
    print_sysctls()
    for command in LISTINGS:
        for line in output(command).splitlines():
            print(f"{command}:", *line.replace("proto static", "").split())
