"""Check the documentation: YAML examples load, transcripts match, and named files and commands exist."""

import re
import textwrap
from pathlib import Path

import click
import pytest

from _mcast import pytest_plugin
from _mcast.cli import cli, execute
from _mcast.errors import ExitCode, ScenarioError
from _mcast.plan.build import build
from _mcast.scenario.loader import files, load
from _mcast.scenario.profiles import read_profile
from _mcast.scenario.schema import schema_for_scenarios
from _mcast.scenario.source import read
from _mcast_site.probes import listen, omping_arguments

ROOT = Path(__file__).parents[3]
DOCUMENTS = [
    ROOT / "README.md",
    *sorted(ROOT.glob("docs/*.md")),
    ROOT / "ARCHITECTURE.md",
    ROOT / "CONTRIBUTING.md",
    ROOT / "SECURITY.md",
    *sorted(ROOT.glob("docs/*/*.md")),
]
BLOCK = re.compile(r"^```yaml\n(.*?)^```$", re.DOTALL | re.MULTILINE)

BASE = {
    "scenario": "scenario: a fragment of a document\n",
    "source": "source: the documents\n",
    "duration": "duration: 700s\n",
    "network": """\
network:
  switches: {sw1: {profile: juniper-ex}, sw2: {profile: juniper-ex}}
  routers: {r1: {on: sw1}}
  nodes: {n: {count: 4, on: sw1}}
  links: chain
""",
    "traffic": """\
traffic:
  totem: {group: 239.192.3.20, senders: [n1, n2]}
  omping: {mesh: n, group: 239.192.55.50}
  fast: {omping: all, group: 239.192.55.50, count: 100}
  ring: {corosync: all, port: 5410}
""",
    "timeline": "timeline: [{at: 10s, name: dies, stop_querier: r1}]\n",
    "expect": "expect: [{deliver: totem, result: all}]\n",
}
"""Default sections that complete a YAML fragment and define the names that it refers to."""


def blocks():
    for document in DOCUMENTS:
        text = document.read_text(encoding="utf-8")
        for match in BLOCK.finditer(text):
            line = text.count("\n", 0, match.start()) + 1
            yield pytest.param(match[1], id=f"{document.name}:{line}")


def keys(path):
    return {key.text for key, _ in read(path).entries}


def wrapped(block, given):
    """Complete a fragment with the default sections that it does not specify."""
    return block + "".join(text for key, text in BASE.items() if key not in given)


@pytest.mark.parametrize("block", list(blocks()))
def test_yaml_block_loads_and_plans(block, tmp_path):
    path = tmp_path / "block.scenario.yaml"
    path.write_text(block, encoding="utf-8")
    given = keys(path)
    if "init:" in block:  # the guide creates these folders in a shell block
        for folder in ("common", "site/n1", "site/n2", "site/n3"):
            (tmp_path / folder).mkdir(parents=True)
    if "inherits" in given:
        assert read_profile(path.rename(tmp_path / f"{read(path).get('name').text}.profile.yaml")).inherited()
        return
    if "topology" in given and "scenario" not in given:
        (tmp_path / "topologies").mkdir()
        (tmp_path / "topologies" / "block.topology.yaml").write_text(block, encoding="utf-8")
        own = "topology: block\nnetwork: {nodes: {n: {count: 4, on: sw1}}}\n"
        block = wrapped(own, {"network", "timeline"})
    elif "scenario" not in given:
        block = wrapped(block, given)
    path.write_text(block, encoding="utf-8")
    for variant in load(path).variants:
        assert build(variant).expectations or "expect:" not in block  # a test's network needs none


def test_an_invalid_block_is_detected(tmp_path):
    path = tmp_path / "block.scenario.yaml"
    path.write_text(wrapped("expect: [{deliver: totm, result: all}]\n", {"expect"}), encoding="utf-8")
    with pytest.raises(ScenarioError, match="totm"):
        build(load(path).variants[0])


def first_scenario(page="README.md"):
    return BLOCK.search((ROOT / page).read_text(encoding="utf-8"))[1]


def test_invalid_file_transcript_matches_output(tmp_path, monkeypatch, capsys):
    reference = (ROOT / "docs/reference/scenario-files.md").read_text(encoding="utf-8")
    broken = first_scenario("docs/guides/reports.md")
    for right, wrong in (
        ("profile:", "profle:"),
        ("239.192.3.20", "239.192.3"),
        ("300s, result", "300, result"),
    ):
        assert right in broken
        broken = broken.replace(right, wrong)
    (tmp_path / "broken.scenario.yaml").write_text(broken, encoding="utf-8")
    monkeypatch.chdir(tmp_path)
    assert execute(["check", "broken.scenario.yaml"]) is ExitCode.BAD_INPUT
    shown = re.search(r"\$ mcast check broken\.scenario\.yaml\n(( {4}broken.*\n)+)", reference)[1]
    assert capsys.readouterr().err == textwrap.dedent(shown)


def test_probe_tools_accept_the_commands_in_the_guide():
    guide = (ROOT / "docs/guides/live-tools.md").read_text(encoding="utf-8").replace("NODE...", "n1 n2 n3")
    arguments = dict(re.findall(r"`(listen|omping) (.*?)`", guide))
    assert listen.parser().parse_args(arguments["listen"].split()).interface == "eth0"
    assert omping_arguments.parse_arguments(arguments["omping"].split()).hosts == ("n1", "n2", "n3")


def test_overview_lists_every_command():
    overview = (ROOT / "docs/reference/command-line.md").read_text(encoding="utf-8").partition("\n## ")[0]
    assert set(re.findall(r"`([a-z][a-z-]+)`", overview)) == set(cli.list_commands(click.Context(cli)))


def test_every_plugin_option_is_documented():
    parser = pytest.Parser(_ispytest=True)
    pytest_plugin.pytest_addoption(parser)
    defined = {name for option in parser.getgroup("harness").options for name in option.names()}
    documented = (ROOT / "docs/reference/command-line.md").read_text(encoding="utf-8")
    assert defined == set(re.findall(r"--harness-[\w-]+", documented))


@pytest.mark.parametrize("document", DOCUMENTS, ids=lambda path: path.name)
def test_links_and_paths_exist(document):
    text = document.read_text(encoding="utf-8")
    links = re.findall(r"\]\((?!https?:)([^)#]+)\)", text)
    paths = re.findall(r"`((?:harness|scenarios|topologies|schema|tests|docs|benchmarks)/[\w./-]*)`", text)
    missing = [link for link in links if not (document.parent / link).exists()]
    missing += [path for path in paths if not (ROOT / path).exists()]
    assert not missing


@pytest.mark.parametrize("document", DOCUMENTS, ids=lambda path: path.name)
def test_commands_exist(document):
    text = document.read_text(encoding="utf-8")
    commands = set(re.findall(r"(?:`|\$ )mcast ([a-z-]+)", text))
    assert [name for name in commands if cli.get_command(click.Context(cli), name) is None] == []
    targets = set(re.findall(r"(?:`|^ {4})make ([a-z-]+)", text, re.MULTILINE))
    makefile = (ROOT / "Makefile").read_text(encoding="utf-8")
    assert all(re.search(rf"^{target}:", makefile, re.MULTILINE) for target in targets), targets


@pytest.mark.slow
def test_fault_catalogue_lists_every_file_and_variant():
    catalogue = (ROOT / "docs/reference/faults.md").read_text(encoding="utf-8")
    for path in files([ROOT / "scenarios"]):
        name = path.name.removesuffix(".scenario.yaml")
        entry = re.search(rf"^### {re.escape(name)}\n(.*?)(?=^#|\Z)", catalogue, re.DOTALL | re.MULTILINE)
        assert entry, f"{name} is not in the catalogue"
        assert f"mcast run {path.relative_to(ROOT)}\n" in entry[1]
        documented = set(re.findall(r"`([\w-]+)`", entry[1]))
        variants = {variant.name for variant in load(path).variants}
        assert variants <= documented, (name, variants - documented)


@pytest.mark.quick
def test_reference_has_every_key():
    schema = schema_for_scenarios()
    parts = [schema, *schema["$defs"].values()]
    defined = {key for part in parts for key in part.get("properties", {})} - {"$schema"}
    reference = (ROOT / "docs/reference/scenario-keys.md").read_text(encoding="utf-8")
    assert defined == set(re.findall(r"^\| `(\w+)` \| \S.* \| \S.* \|$", reference, re.MULTILINE))


def test_the_example_of_the_python_api_runs(tmp_path, monkeypatch, capsys):
    page = (ROOT / "docs/reference/python-api.md").read_text(encoding="utf-8")
    (tmp_path / "mine.scenario.yaml").write_text(first_scenario(), encoding="utf-8")
    monkeypatch.chdir(tmp_path)
    names = {}
    for example in re.findall(r"```python\n(.*?)```", page, re.DOTALL):
        exec(example, names)
    results = [line.split()[:2] for line in capsys.readouterr().out.splitlines()]
    assert results == [["as-shipped", "PASSED"], ["querier-on", "PASSED"], ["False", "sw1"], ["1"]]


@pytest.mark.slow
def test_documented_scenario_count_is_current():
    page = (ROOT / "docs/reference/limits.md").read_text(encoding="utf-8")
    paths = list(files([ROOT / "scenarios"]))
    assert f"the {len(paths)} scenarios" in page
    count = sum(len(load(path).variants) for path in paths)
    assert f"{count} passed" in page
