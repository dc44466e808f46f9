"""``mcast platforms`` warns about a result that is still delayed after the retries."""

from types import SimpleNamespace

import pytest

from _mcast.cli.setup import platforms
from _mcast.engine.runner.outcome import Outcome

DELAY = "this host had scheduling delays of up to 0.2 s"


@pytest.mark.parametrize(
    ("delay_s", "warning"),
    [(10.0, ""), (20.0, f"warning: juniper-ex alone: the times may be wrong, because {DELAY}\n")],
)
def test_a_long_delay_is_reported(tmp_path, monkeypatch, capsys, delay_s, warning):
    outcome = Outcome(plan=None, backend="netns", folder=tmp_path, impairments=DELAY, delay_s=delay_s)
    monkeypatch.setattr(platforms, "read", lambda folder: ())
    monkeypatch.setattr(platforms, "columns", lambda *run: ("260 s",))
    pool = SimpleNamespace(wait=lambda key: outcome)

    cells = platforms._cells(pool, SimpleNamespace(name="juniper-ex"), SimpleNamespace(name="alone"))

    assert (cells, capsys.readouterr().err) == (("260 s",), warning)
