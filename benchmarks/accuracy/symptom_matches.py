"""Measure how often the model of "mcast diagnose" reproduces the evidence of its own fault, and of another.

python -m benchmarks.accuracy.symptom_matches [--seed 0] [--pairs 30] [--own 21]

A case combines the files of a three-node multicast cluster that has one fault with the logs and the status of
a fault. The evidence is collected in a random phase of the break-up, and half of it includes omping. The logs
are scripted after recordings of corosync, so they are independent of the model, but less varied than real
ones. The paths that each fault loses are model-labelled.

Two faults have different symptoms if the evidence shows it: one loses unicast and the other does not, a node
misses messages that would reach it, a probe has another result, or the nodes never meet although the site
works at first. The other pairs are counted, but not run. For example, the logs of a missing querier do not
differ from those of a firewall that drops IGMP on the node that fails first.

The exit code is 1 if more than one pair is reproduced, or if fewer than 90% of the faults match their own
evidence. A provider's network has no file, so it counts as a match if the injected loss of multicast does.
"""

import argparse
import sys
import tempfile
from pathlib import Path
from random import Random

import multicast_harness as mcast
from support.sites.symptom_sites import NODES, PHASES, Evidence, Fault, write_case

_OF_NETWORK = ("no-querier", "querier-in-other-vlan", "provider")
_OF_NODE = ("igmp-dropped", "multicast-in-dropped", "multicast-out-dropped", "wrong-vlan")
KINDS = (*_OF_NETWORK, *_OF_NODE)


def random_fault(random: Random, kind: str) -> Fault:
    return Fault(kind, random.choice(NODES) if kind in _OF_NODE else 0)


def random_evidence(random: Random, fault: Fault) -> Evidence:
    starved = random.choice(sorted(receiver for _, receiver in fault.lost))
    return Evidence(fault, random.choice(PHASES), starved, has_omping=random.random() < 0.5)


def shows_difference(evidence: Evidence, site: Fault) -> bool:
    """Return whether some evidence contradicts the loss that another site has."""
    fault = evidence.fault
    if not evidence.has_formed:
        return not site.is_immediate or site.lost != fault.lost
    if fault.is_cut or site.is_cut:
        return fault != site
    has_failed = evidence.phase != "retransmitting"
    if has_failed and all(receiver != evidence.starved for _, receiver in site.lost):
        return True
    # A probe can end before a membership expires, so its success refutes only an immediate loss.
    differs = fault.lost != site.lost if site.is_immediate else not fault.lost <= site.lost
    return evidence.has_omping and differs


def run_case(site: Fault, evidence: Evidence) -> tuple[str, bool]:
    """Return the status of the reproduction, and whether it needed an injected fault."""
    with tempfile.TemporaryDirectory() as folder:
        case = mcast.diagnose_case(write_case(Path(folder), site, evidence), within_s=120, lab=False)
    reproduction = case.report.reproduction
    probe = "with omping" if evidence.has_omping else "without omping"
    print(f"  {reproduction.status:18} site: {site}; evidence: {evidence.fault}, {evidence.phase}, {probe}")
    return reproduction.status, bool(reproduction.replayed)


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--pairs", type=int, default=30, help="the number of pairs of different faults")
    parser.add_argument("--own", type=int, default=21, help="the number of faults with their own evidence")
    options = parser.parse_args()
    random = Random(options.seed)

    print("Faults with their own evidence:")
    true_matches = 0
    for number in range(options.own):
        fault = random_fault(random, KINDS[number % len(KINDS)])
        status, is_injected = run_case(fault, random_evidence(random, fault))
        true_matches += status == "reproduced" or (is_injected and fault.kind == "provider")

    print("Sites with the evidence of another fault:")
    statuses: list[str] = []
    alike = 0
    while len(statuses) < options.pairs:
        site = random_fault(random, random.choice(KINDS))
        evidence = random_evidence(random, random_fault(random, random.choice(KINDS)))
        if shows_difference(evidence, site):
            statuses.append(run_case(site, evidence)[0])
        else:
            alike += site != evidence.fault

    false_matches = statuses.count("reproduced")
    print(f"True matches: {true_matches} of {options.own}")
    print(
        f"False matches: {false_matches} of {options.pairs}; partial: {statuses.count('partly-reproduced')}"
    )
    print(f"Pairs of different faults whose evidence shows no difference: {alike}")
    return int(false_matches > 1 or true_matches < 0.9 * options.own)


if __name__ == "__main__":
    sys.exit(main())
