"""The recorded rule sets and corosync configuration of a host."""

NFT, SAVE, NODE = "nft list ruleset", "iptables-nft-save -c", "commands/node.json"


def nft(*rules, policy="accept", table="inet t", chain="c"):
    lines = [f"type filter hook input priority filter; policy {policy};", *rules]
    return f"table {table} {{\n\tchain {chain} {{\n" + "".join(f"\t\t{line}\n" for line in lines) + "\t}\n}\n"


def corosync(totem="", address="10.0.0.", rest="", nodes=(1, 2, 3)):
    listed = "".join(f"node {{\nname: n{n}\nnodeid: {n}\nring0_addr: {address}{n}\n}}\n" for n in nodes)
    return f"totem {{\nversion: 2\n{totem}}}\nnodelist {{\n{listed}}}\n{rest}"
