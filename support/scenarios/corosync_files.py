"""Nodes' own corosync.conf files, and the timeline steps that replace and reload them."""


def files(nodes=(1, 2), links=((0, 0),), totem="", quorum="", name="pve"):
    """Return the files of a node. ``links`` pairs each link number with the third byte of its subnet."""
    text = f"totem {{;version: 2;cluster_name: {name};{totem}}};nodelist {{;"
    for node in nodes:
        text += f"node {{;name: pve{node};nodeid: {10 + node};"
        text += "".join(f"ring{link}_addr: 10.0.{subnet}.{node};" for link, subnet in links) + "};"
    text += f"}};quorum {{;provider: corosync_votequorum;{quorum}}};"
    return {"/etc/corosync/corosync.conf": text.replace(";", "\n")}


def write(at, nodes, new):
    return [{"at": f"{at}s", "linux": {"node": f"n{node}", "files": new}} for node in nodes]


def step(at, verb, *nodes):
    return [{"at": f"{at}s", f"{verb}_corosync": f"n{node}"} for node in nodes]
