"""``mcast examples --copy`` prints the first command for an example of the guides."""

from pathlib import Path

from _mcast.cli.scenarios import examples


def test_next_command_of_each_example_names_copied_files(mcast, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for name in examples._guide_examples():
        command = mcast("examples", "--copy", f"examples/{name}").out.splitlines()[-1]
        paths = [Path(word) for word in command.split() if word.startswith(name)]
        assert {path.exists() for path in paths} == {True}, command
        if command.startswith("Next: pytest"):
            assert [*paths[0].glob("test_*.py"), *paths[0].glob("*.scenario.yaml")], command
