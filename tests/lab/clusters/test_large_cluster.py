"""A ring of twice as many nodes as corosync is supported with, in a lab and in the model."""

from pathlib import Path

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.plan.build import build_all

SCENARIO = Path(__file__).parents[3] / "benchmarks" / "speed" / "large_cluster.scenario.yaml"


@pytest.mark.lab
@pytest.mark.parametrize(
    ("backend", "duration"),
    [pytest.param("netns", "60s", marks=pytest.mark.alone), ("virtual", "60s"), ("model", "600s")],
)
def test_64_nodes_maintain_one_ring(request, tmp_path, backend, duration):
    if backend == "virtual":
        request.getfixturevalue("kernel")
    path = tmp_path / "large.scenario.yaml"
    path.write_text(SCENARIO.read_text(encoding="utf-8").replace("600s", duration), encoding="utf-8")
    (plan,) = build_all(path)
    with Pool(jobs=1) as pool:
        pool.submit("one", RunRequest(plan=plan, backend=backend, parent=tmp_path / "runs"))
        outcome = pool.wait("one")
    assert outcome.status is Status.PASSED, (outcome.error, outcome.verdicts, outcome.impairments)
