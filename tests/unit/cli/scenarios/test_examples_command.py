"""``mcast examples`` lists the bundled scenarios, and copies them without overwriting a file."""

import json
from pathlib import Path

import pytest

from _mcast.cli.scenarios import examples
from _mcast.errors import ExitCode
from _mcast.plan.build import build_all
from _mcast.scenario.faults import read_catalogue
from _mcast.scenario.loader import files
from multicast_harness import shipped

BUNDLED = shipped.folder("scenarios")
ENTRIES = read_catalogue(BUNDLED)
SCENARIO = Path("switch-restarts/switch-restarts.scenario.yaml")
TOPOLOGY = Path("switch-restarts/topologies/one-switch.topology.yaml")


@pytest.fixture(autouse=True)
def empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(examples, "read_catalogue", lambda folder: ENTRIES)  # read the files only once


def written_files() -> set[Path]:
    return {path for path in Path().rglob("*") if path.is_file()}


def test_list_names_every_scenario_under_each_of_its_symptoms(mcast):
    result = mcast("examples")

    listed = set()
    for section in result.out.split("\n\n")[:-1]:
        symptom, _, names = section.partition(":\n")
        listed |= {(symptom.lower(), name.strip()) for name in names.split(",")}
    assert result.code is ExitCode.PASSED
    assert listed == {(text.lower(), entry.name) for entry in ENTRIES for text in entry.texts("symptom")}
    assert len({name for _, name in listed}) == len(files([BUNDLED]))


@pytest.mark.parametrize(
    ("word", "name"),
    [
        ("cpg_send_message", "firewall"),
        ("one-node-forgotten", "moving-to-unicast"),
        ("mrouter", "cisco-catalyst"),
    ],
)
def test_search_covers_sources_and_variants(mcast, word, name):
    assert name in {entry["name"] for entry in json.loads(mcast("examples", "--json", word).out)}


def test_each_word_narrows_the_list_regardless_of_case(mcast):
    def names(*words):
        return {entry["name"] for entry in json.loads(mcast("examples", "--json", *words).out)}

    assert "cisco-catalyst" in names("CISCO", "querier") < names("cisco") < names()


def test_filtered_list_has_titles(mcast):
    (entry,) = json.loads(mcast("examples", "--json", "fastiron-passive").out)

    assert entry["title"] in " ".join(mcast("examples", "fastiron-passive").out.split())
    assert shipped.meant(Path(entry["file"])).is_file()


@pytest.mark.parametrize(
    ("words", "hint"), [("junipr", '"juniper"'), ("xyzzy", "mcast examples"), ("fastiron fenced", "fewer")]
)
def test_search_without_a_match_exits_5_with_a_hint(mcast, words, hint):
    result = mcast("examples", *words.split())

    assert (result.code, result.out) == (ExitCode.NOTHING, "")
    assert hint in result.err


@pytest.mark.parametrize(
    "name",
    [
        "switch-restarts",
        "querier-lost/switch-restarts",
        "scenarios/querier-lost/switch-restarts.scenario.yaml",
    ],
)
def test_copy_has_the_scenario_and_its_topology(mcast, name):
    result = mcast("examples", "--copy", name, "--json")

    assert result.code is ExitCode.PASSED
    assert set(map(Path, json.loads(result.out))) == written_files() == {SCENARIO, TOPOLOGY}


def test_copied_files_refer_to_existing_schemas(mcast):
    mcast("examples", "--copy", "switch-restarts")

    for path, kind in ((SCENARIO, "scenario"), (TOPOLOGY, "topology")):
        assert path.read_text("utf-8").startswith(mcast("schema", kind).out)


def test_customer_case_is_copied_with_its_configurations(mcast):
    result = mcast("examples", "--copy", "fastiron", "--folder", "my tests/network")

    originals = (BUNDLED / "customers/fastiron-passive").iterdir()
    assert written_files() == {Path("my tests/network/fastiron-passive", path.name) for path in originals}
    assert "pytest 'my tests/network/fastiron-passive'" in result.out


def test_repeated_copy_restores_only_a_missing_file(mcast):
    mcast("examples", "--copy", "switch-restarts")
    inode = SCENARIO.stat().st_ino
    TOPOLOGY.unlink()

    assert mcast("examples", "--copy", "switch-restarts").code is ExitCode.PASSED
    assert SCENARIO.stat().st_ino == inode
    assert TOPOLOGY.is_file()


@pytest.mark.parametrize("own", [SCENARIO, TOPOLOGY, TOPOLOGY.parent, SCENARIO.parent], ids=str)
def test_existing_file_prevents_the_whole_copy(mcast, own):
    own.parent.mkdir(parents=True, exist_ok=True)
    own.write_text("mine", "utf-8")

    result = mcast("examples", "--copy", "switch-restarts")

    assert result.code is ExitCode.BAD_INPUT
    assert f"{own} already exists" in result.err
    assert (written_files(), own.read_text("utf-8")) == ({own}, "mine")


def test_copy_does_not_write_through_a_dangling_link(mcast):
    SCENARIO.parent.mkdir()
    SCENARIO.symlink_to("elsewhere")

    assert mcast("examples", "--copy", "switch-restarts").code is ExitCode.BAD_INPUT
    assert not written_files()


@pytest.mark.parametrize(
    ("arguments", "hint"),
    [
        (("--copy", "swich-restarts"), 'did you mean "switch-restarts"'),
        (("--copy", "querier-"), "ambiguous"),
        (("--copy", ""), "unknown example"),
        (("--copy", "switch-restarts", "tests"), "--folder"),
        (("switch-restarts", "--folder", "tests"), "--copy"),
    ],
)
def test_invalid_copy_request_writes_nothing(mcast, arguments, hint):
    result = mcast("examples", *arguments)

    assert result.code is ExitCode.BAD_INPUT
    assert hint in result.err
    assert not list(Path().iterdir())


@pytest.mark.slow
def test_every_copy_has_the_plans_of_its_original_without_the_bundled_topologies(tmp_path, monkeypatch):
    for entry in ENTRIES:
        # Plans record the path of their scenario, so the copy gets the same relative path.
        relative = Path("scenarios", entry.path)
        root = tmp_path / entry.name
        examples.copy_example(entry, root / relative.parent)
        with monkeypatch.context() as patch:
            patch.chdir(BUNDLED.parent)
            originals = build_all(relative)
            patch.chdir(root)
            patch.setattr(shipped, "folder", lambda name: tmp_path / "missing")
            assert build_all(relative) == originals, entry.name


@pytest.mark.parametrize("name", ["boot", "querier", "examples/bonds"])
def test_example_of_a_guide_is_copied_as_a_whole(mcast, name):
    assert mcast("examples", "--copy", name).code is ExitCode.PASSED
    root = shipped.folder("examples")
    bundled = (root / Path(name).name).rglob("*")
    assert written_files() == {path.relative_to(root) for path in bundled if path.is_file()}
