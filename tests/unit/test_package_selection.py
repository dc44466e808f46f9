"""The selection of a package's tests, and the completeness of ``tests/packages.txt``."""

import pytest

from tests.packages import GENERAL, SOURCE, TESTS, find_tests, list_sources, main, read_table

pytestmark = pytest.mark.quick


@pytest.fixture(scope="module")
def sources() -> list[str]:
    return list_sources()


@pytest.fixture(scope="module")
def top_level_names(sources) -> list[str]:
    return [name for name in sources if "/" not in name]


def test_every_package_has_tests(top_level_names):
    names = {*top_level_names, *list_sources("__init__.py")}
    assert [name for name in sorted(names) if not find_tests(name)] == [], "add them to tests/packages.txt"


def test_table_lists_only_existing_packages(sources):
    assert set(read_table()) - set(sources) == {GENERAL}


def test_every_pattern_matches_a_test():
    for package, patterns in read_table().items():
        for pattern in patterns:
            modules = [*TESTS.glob(pattern), *TESTS.glob(f"{pattern}/**/*.py")]
            assert any(path.match("test_*.py") for path in modules), f"correct {pattern} for {package}"


def test_every_test_module_belongs_to_a_package_or_is_general(top_level_names):
    selected = set()
    for name in (*top_level_names, GENERAL):
        selected.update(find_tests(name))
    omitted = [path for path in TESTS.rglob("test_*.py") if selected.isdisjoint((path, *path.parents))]
    assert omitted == [], "add them or their folder to tests/packages.txt"


@pytest.mark.parametrize(
    "name",
    [
        "changes/needs",
        "changes/needs/",
        "changes.needs.tracer",
        "_mcast_site.changes.needs",
        "./harness/_mcast_site/changes/needs/__init__.py",
        pytest.param(str(SOURCE / "_mcast_site/changes/needs/tracer.py"), id="absolute path"),
    ],
)
def test_each_form_of_a_name_selects_the_mirrored_and_the_listed_folders(name, capsys):
    main([name])
    paths = set(capsys.readouterr().out.splitlines())
    assert {"tests/unit/changes/needs", "tests/unit/changes/change_check", "tests/model/changes"} <= paths
    assert paths.isdisjoint({"tests/unit/changes", "tests/model/diagnosis"})


def test_package_includes_the_tests_of_its_subpackages_once():
    paths = find_tests("changes")
    assert TESTS / "model/diagnosis" in paths
    assert [path for path in paths if path.is_relative_to(TESTS / "unit")] == [TESTS / "unit/changes"]


@pytest.mark.parametrize(
    ("name", "suggestion"), [("changes/neds", "changes/needs"), ("needs", "changes/needs"), ("", "changes")]
)
def test_unknown_package_error_suggests_names(name, suggestion, capsys):
    with pytest.raises(SystemExit, match="2"):
        main([name])
    output = capsys.readouterr()
    assert output.out == ""
    assert suggestion in output.err.partition("try one of these: ")[2].strip().split(", ")
