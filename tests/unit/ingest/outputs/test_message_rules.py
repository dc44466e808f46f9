"""The patterns of the log rules are compiled on first use, so an invalid one does not fail on import."""

from itertools import chain

from _mcast_site.ingest.outputs.cluster.logs.activity_messages import ACTIVITY_RULES
from _mcast_site.ingest.outputs.cluster.logs.corosync_messages import RULES
from _mcast_site.ingest.outputs.cluster.logs.host_messages import PROGRAMS


def test_every_log_rule_compiles_and_has_the_groups_of_its_detail() -> None:
    for rule in chain(RULES, *PROGRAMS.values(), *ACTIVITY_RULES.values()):
        assert "{" not in rule.detail.format_map(dict.fromkeys(rule.pattern.groupindex, ""))
