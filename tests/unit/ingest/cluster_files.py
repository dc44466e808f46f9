"""The files of a small cluster."""

NODES = "".join(
    f" node {{\n  name: n{n}\n  nodeid: {n}\n  ring0_addr: 10.1.0.{n}\n  ring1_addr: 10.2.0.{n}\n }}\n"
    for n in (1, 2)
)
CLUSTER = f"totem {{\n version: 2\n cluster_name: c\n}}\nnodelist {{\n{NODES}}}\n"
