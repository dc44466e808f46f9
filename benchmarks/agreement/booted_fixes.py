"""Check that the prediction of ``mcast check-change`` for a host's fix never contradicts a boot.

python -m benchmarks.agreement.booted_fixes [--first 0] [--last 99] [--seed 0] [--boot definite|all|none]

Each of 100 variations applies a usual multicast fix to a broken cluster of three nodes. The prediction is
that of --require-healthy. NEW then boots Debian, in scenarios that do not come from the importer:

1. One node boots. A boot error fails the fix. Otherwise, its network state and corosync.conf are recorded.
2. All nodes boot in virtual time, unless an earlier variation had the same switch and recorded state.
   Their corosync must be quorate, and multicast to its port must arrive for 300 s. Queriers on the nodes can
   need two membership intervals to lose a group, and get 900 s. If the fix changes the transport, corosync
   itself must keep its ring for 300 s instead.

An unverified prediction cannot contradict a boot, so by default only the definite predictions are booted.
The exit code is 1 if a prediction contradicts a boot, or if a documented form is unverified.
"""

import argparse
import os
import sys
import tempfile
from collections import Counter
from collections.abc import Mapping
from pathlib import Path

from _mcast.analysis.verdicts.model import Status
from _mcast.scenario.loader import LoadedVariant
from multicast_harness import check_change, open_lab, run_scenario, scenario_from_data
from support.changes.host_fixes import COROSYNC, DOCUMENTED, NODES, Cluster, Variation, generate_variations
from support.scenarios.system_image import SYSTEM_IMAGE

AGREEING, UNVERIFIED, CONTRADICTING, NOT_BOOTED = "agreeing", "unverified", "contradicting", "not booted"
_SHOW_STATE = (
    "cd /sys/class/net/vmbr0; grep . bridge/multicast_* brif/*/multicast_*; ip -br -4 address; "
    "iptables -S; cat /etc/corosync/corosync.conf"
)


def _scenario(cluster: Cluster, site: Path, count: int, sections: Mapping[str, object]) -> LoadedVariant:
    switches: dict[str, object] = {"ex1": {"profile": "juniper-ex", "snooping": cluster.snoops}}
    links = []
    if cluster.queries:  # The routed interface of the switch queries even if the switch does not snoop.
        switches["router"] = {"profile": "juniper-ex", "querier": {"address": "10.0.0.254", "version": 2}}
        links.append(["ex1", "router"])
    node = {"on": "ex1", "image": "host", "init": {"files": ["{node}"]}}
    nodes = {f"n{number}": {**node, "address": f"10.0.0.{number}/24"} for number in range(1, count + 1)}
    network = {"switches": switches, "links": links, "nodes": nodes}
    data = {"speed": 1, "images": {"host": SYSTEM_IMAGE}, "network": network, **sections}
    return scenario_from_data(data, path=site / f"{count}-nodes.scenario.yaml")


def _measurement(variation: Variation) -> dict[str, object]:
    """Return the sections of a scenario that passes if the cluster works."""
    if COROSYNC in variation.files:
        whole = {"cluster": "ring", "ring": "whole", "quorate": "all", "new_rings": 0}
        return {
            "traffic": {"ring": {"corosync": "all", "tool": "system", "messages": "0.2/s"}},
            "expect": [{**whole, "since": "20s", "at": "300s", "longest_pause": "15s"}],
        }
    # Queriers on the nodes can lose a group for only a few seconds, which a sparse stream would miss.
    end, rate = ("300s", "0.1/s") if variation.old.queries else ("900s", "2/s")
    # A stream is much cheaper than corosync.
    check = "sleep 15; corosync-quorumtool; status=$?; sleep 2; systemctl stop corosync; exit $status"
    return {
        "traffic": {"feed": {"group": "239.192.0.21", "port": 5405, "rate": rate, "receivers": "all"}},
        "programs": {"quorum": {"run": ["sh", "-c", check]}},
        "expect": [
            {"exits": "quorum", "until": "45s"},
            {"deliver": "feed", "from": "45s", "until": end, "result": "all"},
        ],
    }


class Comparison:
    """Compares predictions with boots. ``boots`` is the value of --boot."""

    def __init__(self, boots: str = "definite") -> None:
        self._boots = boots
        self._works: dict[tuple[bool, bool, str], bool] = {}

    def run(self, variation: Variation, folder: Path) -> tuple[str, str]:
        """Return the result for a variation, and a description of the prediction and the boot."""
        old, new = variation.write(folder)
        predicted = check_change(old, new, require_healthy=True, network_tool="ifupdown2").status
        if self._boots == "none" or (predicted == UNVERIFIED and self._boots != "all"):
            return UNVERIFIED if predicted == UNVERIFIED else NOT_BOOTED, f"predicted: {predicted}"
        fault = self._boot(variation, new)
        description = f"predicted: {predicted}; booted: {fault or 'healthy'}"
        if predicted == UNVERIFIED:
            return UNVERIFIED, description
        return AGREEING if (predicted == "failed") == bool(fault) else CONTRADICTING, description

    def _boot(self, variation: Variation, site: Path) -> str:
        """Return the fault of the booted nodes, or an empty string."""
        cluster, runs = variation.old, site / "runs"
        backend = "netns" if os.geteuid() == 0 else "virtual"  # A boot in namespaces is cheaper.
        with open_lab(_scenario(cluster, site, 1, {}), backend=backend, folder=runs) as lab:
            if lab.boot_errors:
                return "boot error"
            state = cluster.snoops, cluster.queries, lab.nodes["n1"].run("sh", "-ec", _SHOW_STATE).stdout
        if state not in self._works:
            scenario = _scenario(cluster, site, NODES, _measurement(variation))
            outcome = run_scenario(scenario, backend="virtual", folder=runs, allow_programs=True)
            if outcome.status not in {Status.PASSED, Status.FAILED}:
                raise RuntimeError(f"the boot has no verdict: {outcome.status}: {outcome.error}")
            self._works[state] = outcome.status is Status.PASSED
        return "" if self._works[state] else "lost traffic"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--first", type=int, default=0)
    parser.add_argument("--last", type=int, default=99)
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--boot", choices=("definite", "all", "none"), default="definite")
    options = parser.parse_args()
    variations = generate_variations(options.seed)
    if not 0 <= options.first <= options.last < len(variations):
        parser.error(f"--first and --last must be a range within 0 to {len(variations) - 1}")
    counts = Counter(dict.fromkeys((AGREEING, UNVERIFIED, CONTRADICTING), 0))
    comparison, is_missed = Comparison(options.boot), False
    for number in range(options.first, options.last + 1):
        variation = variations[number]
        with tempfile.TemporaryDirectory() as folder:
            result, description = comparison.run(variation, Path(folder))
        print(f"{number}: {result} ({description}): {variation.title}", flush=True)
        counts[result] += 1
        is_missed |= result == CONTRADICTING or (result == UNVERIFIED and variation in DOCUMENTED)
    print(", ".join(f"{count} {result}" for result, count in counts.items()))
    return int(is_missed)


if __name__ == "__main__":
    sys.exit(main())
