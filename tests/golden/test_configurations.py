"""Configurations of switches and hosts, and what is read of them.

One folder a case: ``in.cfg``, and beside it ``out.yaml`` with the device and every line that was used or not
understood. After a change that is meant, write them anew and read the difference:
``python -m tests.golden.test_configurations`` in the root of the repository.
"""

from pathlib import Path

import pytest
import yaml

from _mcast_site.ingest.configs.base.line_coverage import LineStatus
from _mcast_site.ingest.configs.data import device_data
from _mcast_site.ingest.configs.read import read

FOLDER = Path(__file__).parent / "configurations"
CASES = sorted(path.name for path in FOLDER.iterdir())


def outcome(case: str) -> str:
    """What is read of a case, as the file beside it has it."""
    found = read((FOLDER / case / "in.cfg").read_text(encoding="utf-8"))
    assert found is not None, "its platform is not recognised"
    lines = {
        fate.value: [f"{line.number}: {line.text.strip()}" for line, was, _ in found.coverage if was is fate]
        for fate in (LineStatus.USED, LineStatus.NOT_UNDERSTOOD)
    }
    data = {"device": device_data(found.device), "lines": lines}
    return yaml.safe_dump(data, sort_keys=False, default_flow_style=False, width=110, allow_unicode=True)


@pytest.mark.parametrize("case", CASES)
def test_configuration(case: str) -> None:
    assert outcome(case) == (FOLDER / case / "out.yaml").read_text(encoding="utf-8")


if __name__ == "__main__":
    for name in CASES:
        (FOLDER / name / "out.yaml").write_text(outcome(name), encoding="utf-8")
