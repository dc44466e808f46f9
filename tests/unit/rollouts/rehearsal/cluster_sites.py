"""Sites and helpers for the tests of cluster procedures."""

from dataclasses import replace

from _mcast_site.changes.change_check.inputs.snapshot_files import read_snapshots
from _mcast_site.changes.needs.versions import resolve_versions
from _mcast_site.rollouts.procedures.ordering.search import Goal, OrderSearch
from _mcast_site.rollouts.procedures.ordering.syntax import StepParser
from support.sites.generated_sites import Site

PROXMOX = Site(bridge=True)
TWO = {"n1": "ash", "n2": "fir"}
FOUR = {"n1": "ash", "n2": "ash", "n3": "fir", "n4": "fir"}
CLUSTER_FW = "[OPTIONS]\nenable: 1\n"
BLOCK_COROSYNC = "IN DROP -p udp -dport 5405\nOUT DROP -p udp -dport 5405"


def edited(site, *replacements):
    """Return a site whose corosync.conf has other text."""
    text = site.files.get("corosync.conf", site.corosync_conf)
    for old, new in replacements:
        assert old in text
        text = text.replace(old, new)
    return replace(site, files={**site.files, "corosync.conf": text})


def with_host_rules(site, rules):
    """Return a site with a firewall, in which ``rules`` holds further rules by node."""
    files = {"cluster.fw": CLUSTER_FW}
    for node in site.nodes:
        files[f"{node}/etc/pve/nodes/{node}/host.fw"] = (
            f"[RULES]\n{rules.get(node, '')}\nIN ACCEPT -p tcp -dport 9100\n"
        )
    return replace(site, files={**site.files, **files})


def parser_with_fencing(folder, fencing, old, new=None):
    paths = old.write(folder / "old"), (new or old).write(folder / "new")
    return StepParser(*resolve_versions(read_snapshots(*paths, lambda _: None), fencing).states)


def safe_order(parser):
    order = OrderSearch(parser, Goal.of(parser.new)).run(parser.old)
    assert not order.harm
    return order.transitions


def texts(transitions):
    return [transition.step.text for transition in transitions]
