"""Plans of a module's own SCENARIO, changed here and there."""

import textwrap

import pytest

from _mcast.plan.build import build_all


@pytest.fixture
def planned(request, tmp_path):
    """A function that plans it: with pairs of what it replaces, and steps (a string) where it says STEPS."""

    def build(*changes):
        text = textwrap.dedent(request.module.SCENARIO)
        for old, new in (change for change in changes if not isinstance(change, str)):
            assert old in text
            text = text.replace(old, new)
        steps = "".join(change for change in changes if isinstance(change, str))
        path = tmp_path / "written.scenario.yaml"
        path.write_text(text.replace("STEPS", steps), encoding="utf-8")
        return build_all(path)[0]

    return build
