"""Each type of group record has the same effect on the kernel's bridge, the emulated bridge and the model.

Every combination of an initial state and a record has a separate group, so one run covers all of them.
"""

import json
from itertools import product

import pytest

from _mcast.analysis.observations.history import History
from _mcast.plan.build import build_all
from _mcast.review.runs import observe

pytestmark = [pytest.mark.lab, pytest.mark.usefixtures("kernel")]

RECORDS = ("is-include", "is-exclude", "to-include", "to-exclude", "allow", "block")
STATES = {
    "no member": (),
    "any source": (("to-exclude", ""),),
    "include ab": (("allow", "ab"),),
    "exclude ab": (("to-exclude", "ab"),),
    "exclude a, request b": (("to-exclude", "a"), ("allow", "b")),
}
"""The records that lead to each initial state. A letter stands for a source."""
CASES = list(product(STATES, RECORDS, ("", "a", "bc")))
PROTOCOLS = {"igmp": (3, "239.1.1.{}", "192.0.2.{}"), "mld": (2, "ff15::1:{}", "2001:db8::{}")}
"""The version with group records, and the patterns of the groups and the sources."""
SETTINGS = {
    "no querier": {},
    "own querier": {"querier": "on"},
    "other querier": {},
    "fast leave": {"fast_leave": "on"},
}
RECORD_AT_S = 20
SAMPLES_S = (19, 20.5, 25, 45, 55)
"""Before the record, after it, after its queries, and after the initial state and the record have aged."""


def scenario(protocol, setting, source_filtering, emulated):
    version, group, source = PROTOCOLS[protocol]
    timeline = []
    for number, (state, *tested) in enumerate(CASES, start=1):
        for at_s, (record, letters) in (*enumerate(STATES[state], start=12), (RECORD_AT_S, tested)):
            sources = [source.format(ord(letter)) for letter in letters]
            report = {"version": version, "group": group.format(number), "record": record, "sources": sources}
            timeline.append({"at": f"{at_s + number / 1000}s", "forge": {"node": "n1", "report": report}})
    switch = {"profile": "linux-bridge", "membership_interval": "30s", **SETTINGS[setting]}
    switch |= {"source_filtering": source_filtering, "emulated": emulated}
    network = {"switches": {"sw1": switch}, "nodes": {"n": {"count": 2, "on": "sw1"}}}
    if setting == "other querier":
        network["routers"] = {"r1": {"on": "sw1", "querier": {"version": 3}, "mld_querier": {"version": 2}}}
    return {"scenario": "Group records", "duration": "56s", "network": network, "timeline": timeline}


def memberships(folder, protocol, backend, *settings):
    """Return the source filter of each member at each sample, keyed by the case and the time."""
    file = folder / "records.scenario.yaml"
    file.write_text(json.dumps(scenario(protocol, *settings)))
    (plan,) = build_all(file)
    log = History(observe(plan, backend), plan).switches
    found = {}
    for at_s in SAMPLES_S:
        tables = log.tables_at("sw1", at_s, protocol)
        for number, case in enumerate(CASES, start=1):
            group = PROTOCOLS[protocol][1].format(number)
            if group in tables.groups:
                found[*case, at_s] = tables.filters.get((group, "p1"), "any source")
    return found


def is_changed_by_host_tracking(state, record):
    """Return whether the result depends on the host tracking of fast leave, which is not emulated."""
    return state.startswith("exclude") and record in {"is-include", "to-include", "allow"}


@pytest.mark.parametrize("protocol", PROTOCOLS)
@pytest.mark.parametrize("source_filtering", ["on", "off"])
@pytest.mark.parametrize("setting", SETTINGS)
def test_group_records_have_the_same_effect_as_in_the_kernel(
    tmp_path, monkeypatch, protocol, source_filtering, setting
):
    monkeypatch.chdir(tmp_path)
    results = []
    for backend, emulated in (("virtual", "off"), ("virtual", "on"), ("model", "off")):
        found = memberships(tmp_path, protocol, backend, setting, source_filtering, emulated)
        if (setting, source_filtering) == ("fast leave", "on"):
            found = {key: value for key, value in found.items() if not is_changed_by_host_tracking(*key[:2])}
        results.append(found)
    kernel, emulation, model = results
    assert ("no member", "is-exclude", "a", 20.5) in kernel
    assert emulation == kernel
    assert model == kernel
