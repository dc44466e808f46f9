"""The diagnosis and the importer agree about port faults in generated sites.

Set MCAST_AGREEMENT_SEEDS to a number to check more sites.
"""

import os
import re

import pytest

from multicast_harness import diagnose_case, import_configurations, predict
from tests.model.diagnosis.generated_sites import generate

SEEDS = int(os.environ.get("MCAST_AGREEMENT_SEEDS", "24"))
PORT_FAULTS = {
    "port-disabled",
    "port-filters-cluster",
    "ports-isolated",
    "trunk-lacks-vlan",
    "native-vlan-mismatch",
    "vlan-inactive",
    "vlan-mismatch",
}


def probable_port_faults(folder):
    """Return the locations of the probable port faults, diagnosed without a simulation."""
    causes = diagnose_case(folder, within_s=0).as_data()["causes"]
    probable = [cause for cause in causes if cause["key"] in PORT_FAULTS and cause["certainty"] == "probable"]
    return [site for cause in probable for site in cause["sites"]]


def is_related(assumption, names):
    """Return whether an assumption mentions one of the given ports or devices."""
    text = str(assumption).replace("_", "-").partition(": ")[2]
    return any(re.search(rf"(?<![\w-]){re.escape(name.replace('_', '-'))}(?![\w/-])", text) for name in names)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(SEEDS))
def test_port_fault_fails_the_imported_scenario_or_is_covered_by_an_assumption(seed, tmp_path):
    site = generate(seed)
    for name, text in site.files.items():
        if text:
            (tmp_path / name).write_text(text, encoding="utf-8")

    outcome = predict(import_configurations(tmp_path)).outcome
    assert outcome.error is None
    if any(verdict.status.value == "failed" for verdict in outcome.verdicts):
        return
    for fault in probable_port_faults(tmp_path):
        names = [fault[key] for key in ("port", "host") if fault.get(key)]
        assert any(is_related(assumption, names) for assumption in outcome.assumptions), (
            f"the diagnosis finds a fault at {fault}, but the scenario passes"
        )
    # Both use the same resolver and could be wrong in the same way, so also check the injected fault.
    is_covered = any(is_related(assumption, site.devices) for assumption in outcome.assumptions)
    assert is_covered, f"the scenario passes despite the injected fault: {site.fault} at {site.devices}"
