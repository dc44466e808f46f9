"""What probe tools wrote stands in files of their own."""

from pathlib import Path

from _mcast.analysis.observations.model import ToolOutputLine
from _mcast.analysis.observations.record import Recorder, read
from _mcast.engine.runner.transcripts import Transcripts
from _mcast.plan.build import build_all

ROOT = Path(__file__).parents[4]


def test_output_lines_are_written_to_records_and_per_host_file(tmp_path):
    plan = build_all(ROOT / "tests/golden/tools/in.scenario.yaml")[0]
    fast = next(tool for tool in plan.tools if tool.name == "fast")
    said = [
        ToolOutputLine(at_s=1.0, tool=fast.number, host="n1", text="10.77.0.2 : waiting for response msg"),
        ToolOutputLine(at_s=2.0, tool=fast.number, host="n2", text="", error=True),
        ToolOutputLine(at_s=3.0, tool=fast.number, host="n1", text="10.77.0.2 : joined"),
    ]
    path = tmp_path / "run.jsonl"
    with Recorder(path) as recorder:
        keeper = Transcripts(recorder, tmp_path, plan)
        for record in said:
            keeper.write(record)
            file = tmp_path / f"fast-{record.host}.txt"
            assert file.read_text(encoding="utf-8").endswith(f"{record.text}\n"), "it is written as it comes"
        keeper.flush()
    assert tuple(read(tmp_path)) == tuple(said)
    assert (tmp_path / "fast-n1.txt").read_text(encoding="utf-8").splitlines() == [
        "10.77.0.2 : waiting for response msg",
        "10.77.0.2 : joined",
    ]
