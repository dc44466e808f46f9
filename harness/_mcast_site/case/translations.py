"""Name the NAT rules that remain after a fix has exempted only the cluster's traffic from them."""

from _mcast.net.protocols.firewall.rules import UnmodelledEffect
from _mcast.terminal import replace_unprintable
from ..changes.planned.description import saved_patches
from ..changes.planned.files import PlannedFiles
from ..changes.planned.firewalls import locate_rule
from ..diagnosis.topics.firewall.cited_rules import cited_rules
from ..facts.names import join_names
from ..ingest.load import Site
from ..model.changes import SiteChange
from ..model.patches import apply_hunks
from .reading import Reading
from .recommendation import causes_to_fix

_REJECTED = "address-rejected"
_ADVICE = "still translates all other traffic that it matches; restrict it to the intended sources and uplink"


def remaining_translations(change: SiteChange, reading: Reading, site: Site) -> list[str]:
    """Describe the source NAT rules that cause a fault, unless a change removes them from a file."""
    # The replica's causes omit a node whose rule has no further effect, whereas the checks cite every node.
    causes = [*causes_to_fix(reading), *(cause for cause in reading.faults if cause.key == _REJECTED)]
    before, after = PlannedFiles(site), PlannedFiles(site)
    for patch in saved_patches(change):
        for member in before.members:
            if member.name == patch.file:
                after.update(member, apply_hunks(member.text(), patch.hunks), patch.device)
    hosts_by_origin: dict[str, list[str]] = {}
    for host, chain, rule in cited_rules(reading.facts, causes):
        if rule.effect is not UnmodelledEffect.TRANSLATES or chain.hook != "postrouting" or not host:
            continue
        place = locate_rule(before, host, chain.name, rule)
        if place and not locate_rule(after, host, chain.name, rule):
            continue
        hosts_by_origin.setdefault(f" from {place}" if place else "", []).append(host)
    return [
        replace_unprintable(f"the NAT rule{origin} on {join_names(hosts)} {_ADVICE}")
        for origin, hosts in hosts_by_origin.items()
    ]
