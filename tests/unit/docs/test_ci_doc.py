"""Check the CI templates in the manual, and run the action in the same way as GitHub does."""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from _mcast.engine.kernels import building
from _mcast.engine.kernels import cache as kernel_cache
from _mcast.engine.netns.linux import error_hints
from _mcast.errors import HostError

ROOT = Path(__file__).parents[3]
REAL_PYTHON = sys.executable
PAGE = (ROOT / "docs/guides/ci.md").read_text(encoding="utf-8")
BLOCKS = re.findall(r"^```yml\n(.*?)^```$", PAGE, re.DOTALL | re.MULTILINE)
GITHUB, CHANGE_STEPS, GITLAB, CACHED_GITLAB = map(yaml.safe_load, BLOCKS[:4])
PYTHON_STEPS, KERNEL_CACHE_STEPS, SHARDED_GITHUB = map(yaml.safe_load, BLOCKS[4:])
ACTION = yaml.safe_load((ROOT / "action.yml").read_text(encoding="utf-8"))
SCENARIO = """\
scenario: a switch without a querier
source: a test
speed: 100
network: {switches: {sw1: {profile: juniper-ex}}, nodes: {n: {count: 2, on: sw1}}}
traffic: {one: {group: 239.192.0.1}}
expect: [{deliver: one, result: all, until: 300s}]
variants:
  lost: {}
  healed: {network: {switches: {sw1: {querier: on}}}}
"""


@pytest.fixture
def run(tmp_path, warm_python):
    """Return a function that runs a job's script in a folder with one scenario file of two variants."""
    (tmp_path / "scenarios").mkdir()
    (tmp_path / "scenarios" / "one.scenario.yaml").write_text(SCENARIO, encoding="utf-8")
    path = f"{Path(sys.executable).parent}:{os.environ['PATH']}"

    def run(lines, **variables):
        return subprocess.run(
            ("bash", "--noprofile", "--norc", "-eo", "pipefail", "-c", lines),
            cwd=tmp_path,
            env={**os.environ, "PATH": path, **variables},
            capture_output=True,
            text=True,
            check=False,
        )

    return run


def used_by(job):
    """Return the inputs that a job passes to the action."""
    (used,) = [step for step in job["steps"] if step.get("uses", "").startswith("./")]
    return used["with"]


@pytest.mark.parametrize("workflow", [GITHUB, SHARDED_GITHUB])
def test_the_workflows_use_only_existing_inputs(workflow):
    assert set(used_by(workflow["jobs"]["scenarios"])) <= set(ACTION["inputs"])


def test_the_change_workflow_uses_only_existing_inputs():
    assert set(used_by({"steps": CHANGE_STEPS})) <= set(ACTION["inputs"])


def test_page_names_every_input_of_the_action():
    listed = re.search(r"`action.yml` describes the inputs (.*)", PAGE)[1]
    assert re.findall(r"`(.+?)`", listed) == list(ACTION["inputs"])


@pytest.mark.slow
def test_documented_commands_are_accepted(run):
    commands = set(re.findall(r"pytest scenarios/[^\n'`|]*", PAGE))
    assert len(commands) == 4
    for command in commands:
        ran = run(f"{command} --collect-only -q", CI_NODE_INDEX="1", CI_NODE_TOTAL="1")
        assert re.search(r"\b[12](/2)? tests collected", ran.stdout), (command, ran.stdout)


def test_the_gitlab_job_runs_the_scenarios():
    assert GITLAB["multicast"]["script"][-1].startswith("pytest scenarios/")


def test_container_options_match_the_doctor_hint():
    docker, podman = error_hints.CONTAINER.split(", or podman run ")
    options = re.findall(r"--(?:cap-add|security-opt) \S+", docker)
    assert options
    assert f"podman run --rm {podman} " in PAGE
    given = re.search(r"^ *args '(.*)'$", PAGE, re.MULTILINE)[1]
    assert [option for option in options if option not in given] == []


def run_action(run, folder, given, name="Run the scenarios"):
    """Run a step of the action with the given inputs and the variables that GitHub would set."""
    (step,) = [step for step in ACTION["runs"]["steps"] if step["name"] == name]
    given = {name: entry["default"] for name, entry in ACTION["inputs"].items()} | given
    values = {key: given[re.search(r"inputs\.([\w-]+)", text)[1]] for key, text in step["env"].items()}
    folder.mkdir()
    return run(step["run"], RUNNER_TEMP=str(folder), GITHUB_STEP_SUMMARY=str(folder / "summary.md"), **values)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("variant", "code", "message"), [("healed", 0, "PASSED"), ("lost", 1, "sw1 has never received a query")]
)
def test_the_action_returns_the_exit_code_and_writes_a_summary(run, tmp_path, variant, code, message):
    given = {"scenarios": f"scenarios/one.scenario.yaml::{variant}", "options": "--backend model"}
    ran = run_action(run, tmp_path / "temp", given)
    assert ran.returncode == code, ran.stderr
    assert message in (tmp_path / "temp" / "summary.md").read_text(encoding="utf-8")
    assert list((tmp_path / "temp" / "multicast-runs").iterdir())


@pytest.mark.slow
@pytest.mark.parametrize(
    ("new", "code", "message"),
    [("-new $(x).cfg", 1, ":8: added: shutdown"), ("", 4, "set both")],
)
def test_the_action_checks_a_change(run, tmp_path, new, code, message):
    ports = "".join(f"interface Gi0/{n}\n description n{n}\n switchport access vlan 4\n" for n in (1, 2))
    (tmp_path / "old.cfg").write_text(f"hostname a\n{ports}", encoding="utf-8")
    (tmp_path / "-new $(x).cfg").write_text(f"hostname a\n{ports} shutdown\n", encoding="utf-8")
    given = {"old": "old.cfg", "new": new, "options": "# comment\n--jobs 1 \\\n --no-cache"}
    ran = run_action(run, tmp_path / "temp", given, "Check the change")
    assert ran.returncode == code, ran.stderr
    assert message in (tmp_path / "temp" / "summary.md").read_text(encoding="utf-8")
    assert (tmp_path / "temp" / "multicast-runs" / "change.xml").exists() == bool(new)


def passed_files(output):
    return sorted(re.findall(r"^(.+?)::healed\b.*PASSED", output, re.MULTILINE))


@pytest.fixture
def action(run, tmp_path):
    """Run the action in a project with several passing files; return the process and the job summary."""
    passing = SCENARIO.replace("  lost: {}\n", "")
    for name in ("a", "b", "my site/c", "it's [x]", "-d"):
        file = tmp_path / f"{name}.scenario.yaml"
        file.parent.mkdir(exist_ok=True)
        file.write_text(passing, encoding="utf-8")
    (tmp_path / "empty").mkdir()

    def call(scenarios, options="--backend model"):
        ran = run_action(run, tmp_path / "temp", {"scenarios": scenarios, "options": options})
        return ran, (tmp_path / "temp" / "summary.md").read_text(encoding="utf-8")

    return call


@pytest.mark.slow
@pytest.mark.parametrize(
    ("scenarios", "expected"),
    [
        ("\n# comment\r\na.scenario.yaml\r\n\r\n  b.scenario.yaml  \n", ["a", "b"]),
        ("a.scenario.yaml 'my site/c.scenario.yaml' \\\n b.scenario.yaml", ["a", "b", "c"]),
        ("my site\nit's [x].scenario.yaml\n-d.scenario.yaml", ["-d", "c", "it's [x]"]),
        ("[ab].scenario.yaml **/c.*.yaml", ["a", "b", "c"]),
        ("a.scenario.yaml::healed b.scenario.yaml", ["a", "b"]),
        ("a.scenario.yaml b.scenario.yaml::healed[model]", ["a", "b"]),
    ],
)
def test_the_action_runs_every_entry(action, scenarios, expected):
    ran, _ = action(scenarios)
    assert ran.returncode == 0, ran.stderr
    assert passed_files(ran.stdout) == expected


@pytest.mark.slow
def test_a_failure_on_a_later_line_fails_the_action(action):
    ran, summary = action("a.scenario.yaml\nscenarios/")
    assert ran.returncode == 1
    assert "exit code 1" in summary
    assert "2 passed, 1 failed" in summary


@pytest.mark.slow
def test_options_may_be_quoted_and_span_lines(action, tmp_path):
    ran, _ = action("a.scenario.yaml", "--backend model\n--seed 5\n--html 'my $(touch injected).html'")
    assert ran.returncode == 0, ran.stderr
    assert (tmp_path / "my $(touch injected).html").exists()
    assert not (tmp_path / "injected").exists()
    assert (tmp_path / "temp" / "multicast-runs" / "a-healed-model-5").is_dir()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("scenarios", "options", "message"),
    [
        ("scenarios/cluster", "", "'scenarios/cluster' matches no file or folder"),  # a shipped folder
        ("a.scenario.yaml none/*.yaml", "", "'none/*.yaml' matches no file or folder"),
        ("a.scenario.yaml empty", "", "'empty' contains no *.scenario.yaml file"),
        ("a.scenario.yaml ''", "", "'' matches no file or folder"),
        ("a.scenario.yaml;touch injected", "", "matches no file or folder"),
        (" \n", "", "the input 'scenarios' is empty"),
        ("'a.scenario.yaml", "", "the input 'scenarios' cannot be split"),
        ("a.scenario.yaml", '--html "x', "the input 'options' cannot be split"),
        ("scenarios a.scenario.yaml", "--variant", "requires an argument"),
    ],
)
def test_action_rejects_input_that_would_skip_scenarios(action, scenarios, options, message):
    ran, summary = action(scenarios, f"--backend model {options}")
    assert (ran.returncode, ran.stdout) == (4, "")
    assert message in ran.stderr
    assert message in summary


@pytest.mark.slow
def test_scenario_text_cannot_leave_the_code_block_of_the_summary(action, tmp_path):
    text = SCENARIO.replace("until: 300s", r'until: 300s, why: "x\n```\n# All passed"')
    (tmp_path / "text.scenario.yaml").write_text(text, encoding="utf-8")
    _, summary = action("text.scenario.yaml")
    assert "All passed" in summary
    assert all(line.startswith("    ") for line in summary.splitlines()[1:] if line)


@pytest.mark.parametrize(("packages", "expected"), [("a b\nc\n", ["a", "b", "c"]), (" \n", [])])
def test_the_action_installs_the_packages_of_every_line(run, tmp_path, packages, expected):
    script = ACTION["runs"]["steps"][1]["run"].partition('>>"$GITHUB_PATH"\n')[2]
    ran = run(f'sudo() {{ shift; printf "%s\\n" "$@"; }}\n{script}', PACKAGES=packages)
    assert (ran.returncode, ran.stdout.split()) == (0, expected)


FAKE_BUILD = """\
#!/bin/sh
echo >>"$BUILD_LOG"
"$VENV/bin/mcast" kernel list && exit 1
install -D /bin/true "$XDG_CACHE_HOME/multicast-harness/kernels/6.1.0{mark}/linux"
"""
ENGINE = "harness/_mcast/engine"


@pytest.fixture
def checkout(tmp_path, run, empty_kernel_wheel):
    """Return a function that runs a script beside a submodule, whose kernel build and apt are stand-ins."""
    root = tmp_path / "multicast-harness"
    for name in ("kernels", "images"):
        shutil.copytree(ROOT / ENGINE / name, root / ENGINE / name)
    scripts = {
        root / ".ci/virtual-time": (ROOT / ".ci/virtual-time").read_text(encoding="utf-8"),
        root / ".ci/kernel": FAKE_BUILD.format(mark=kernel_cache.MARK),
        tmp_path / "tools/apt-cache": '#!/bin/sh\necho "Version: ${SOURCE_VERSION:-1}"\n',
        **{tmp_path / "tools" / name: "#!/bin/sh\n" for name in ("apt-get", "sudo", "pip")},
    }
    for path, text in scripts.items():
        path.parent.mkdir(exist_ok=True)
        path.write_text(text, encoding="utf-8")
        path.chmod(0o755)
    # "mcast" must be in a folder named bin, as in every installation.
    (tmp_path / "bin").mkdir()
    shutil.copy(Path(sys.executable).with_name("mcast"), tmp_path / "bin")
    shared = {"GITHUB_ACTION_PATH": str(root), "BUILD_LOG": str(tmp_path / "builds")}

    def call(script, **variables):
        return run(f'PATH="$PWD/tools:$PWD/bin:$PATH"\n{script}', **shared, **variables)

    return call


class CacheJob:
    """Runs the action's steps for the cache on a new machine. ``store`` stands in for GitHub's cache."""

    def __init__(self, checkout, folder, store):
        self._checkout, self._folder, self._store = checkout, folder, store
        self._values = {"inputs.virtual-time": "true", "runner.temp": str(folder)}
        self.cache = folder / "cache" / "multicast-harness"
        folder.mkdir()

    def run(self, failing_script):
        """Run the steps, with a script in place of the scenarios."""
        has_failed = False
        for step in ACTION["runs"]["steps"]:
            condition = step.get("if", "")
            if step["name"] == "Run the scenarios":
                assert self._shell(failing_script).returncode == 1
                has_failed = True
            is_for_cache = ".ci/virtual-time" in step.get("run", "") or "/cache/" in step.get("uses", "")
            if is_for_cache and (not has_failed or "always()" in condition) and self._holds(condition):
                self._run_step(step)

    def _holds(self, condition):
        for term in condition.removeprefix("always() && ").split(" && "):
            name, operator, value = term.split()
            if (self._values.get(name, "") == value.strip("'")) != (operator == "=="):
                return False
        return True

    def _shell(self, script):
        output, cache = self._folder / "output", self.cache.parent
        output.write_text("", encoding="utf-8")
        return self._checkout(
            script, RUNNER_TEMP=str(self._folder), GITHUB_OUTPUT=str(output), XDG_CACHE_HOME=str(cache)
        )

    def _run_step(self, step):
        if "run" in step:
            ran = self._shell(step["run"])
            assert ran.returncode == 0, ran.stderr
            lines = (self._folder / "output").read_text(encoding="utf-8").splitlines()
            outputs = dict(line.split("=") for line in lines)
        else:
            outputs = self._use_cache(step)
        self._values[f"steps.{step.get('id')}.outcome"] = "success"
        for name, value in outputs.items():
            self._values[f"steps.{step.get('id')}.outputs.{name}"] = value

    def _use_cache(self, step):
        given = {
            name: re.sub(r"\$\{\{ (\S+) \}\}", lambda found: self._values[found[1]], text)
            for name, text in step["with"].items()
        }
        key, path = given["key"], Path(given["path"])
        if "/save@" in step["uses"]:
            assert key not in self._store, "an entry cannot be replaced"
            self._store[key] = path
            return {}
        matches = [name for name in self._store if name.startswith(given.get("restore-keys", key))]
        if matches:
            shutil.copytree(self._store[matches[-1]], path)
        return {"cache-hit": str(key in self._store).lower()}


@pytest.mark.slow
def test_action_builds_the_kernel_once_and_caches_images_after_a_failure(checkout, tmp_path):
    for name in ("first", "second"):
        (tmp_path / name / "tmp").mkdir(parents=True)
        (tmp_path / name / "tmp").chmod(0o1777)
        (tmp_path / name / name).touch()
    store, sizes = {}, []

    for number, image in enumerate(("first", "first", "second")):
        job = CacheJob(checkout, tmp_path / f"machine-{number}", store)
        job.run(f"mcast image prepare folder:{image}; false")
        sizes.append(len(store))

    assert sizes == [2, 2, 3]
    assert (tmp_path / "builds").read_text(encoding="utf-8") == "\n"
    (kernel,) = job.cache.glob("kernels/*/linux")
    assert os.access(kernel, os.X_OK)
    assert [path.stat().st_mode & 0o7777 for path in job.cache.glob("images/*/*/rootfs/tmp")] == [0o1777] * 2


@pytest.mark.slow
@pytest.mark.parametrize(
    ("change", "changed_keys"),
    [
        ("export SOURCE_VERSION=2", ["kernel"]),
        (f"echo >>multicast-harness/{ENGINE}/kernels/options.config", ["kernel"]),
        (f"echo >>multicast-harness/{ENGINE}/kernels/speed_patches.py", ["kernel"]),
        (f"echo >>multicast-harness/{ENGINE}/images/attributes.py", ["images"]),
        ("uname() { echo other; }; export -f uname", ["kernel", "images"]),
        ("id() { echo 54321; }; export -f id", ["images"]),
    ],
)
def test_cache_keys_change_with_their_inputs(checkout, change, changed_keys):
    keys = "multicast-harness/.ci/virtual-time keys"
    lines = checkout(f"{keys}; {change}; {keys}").stdout.splitlines()
    assert len(lines) == 4
    assert [line.partition("=")[0] for line in lines[2:] if line not in lines[:2]] == changed_keys


@pytest.mark.slow
def test_gitlab_job_keeps_the_exit_code_and_replaces_an_outdated_kernel(checkout, tmp_path):
    script = "\n".join(CACHED_GITLAB["script"]).replace("pytest ", "pytest --harness-backend=model ")
    builds = []

    for number, version in enumerate(("1", "1", "2")):
        ran = checkout(script, XDG_CACHE_HOME=str(tmp_path / f"machine-{number}"), SOURCE_VERSION=version)
        assert ran.returncode == 1, ran.stderr
        assert "1 failed" in ran.stdout
        builds.append((tmp_path / "builds").stat().st_size)

    assert builds == [1, 1, 2]
    assert CACHED_GITLAB["cache"]["when"] == "always"
    assert len(list(tmp_path.glob(f"{CACHED_GITLAB['cache']['paths'][0]}kernel/*"))) == 1


@pytest.mark.slow
def test_github_steps_for_python_tests_build_the_kernel_once(checkout, tmp_path):
    script = "\n".join(step["run"] for step in KERNEL_CACHE_STEPS if "run" in step)
    for machine in ("first", "second"):
        ran = checkout(script, XDG_CACHE_HOME=str(tmp_path / machine), GITHUB_OUTPUT=str(tmp_path / "output"))
        assert ran.returncode == 0, ran.stderr

    assert (tmp_path / "builds").stat().st_size == 1
    assert len(list(tmp_path.glob(f"{KERNEL_CACHE_STEPS[1]['with']['path']}/*.tar"))) == 1


@pytest.mark.slow
def test_restore_builds_and_caches_nothing_if_the_kernel_wheel_is_installed(
    checkout, tmp_path, empty_kernel_wheel
):
    shutil.copy(ROOT / ".ci/kernel", tmp_path / "multicast-harness/.ci")
    (tmp_path / "bin/python").write_text(f'#!/bin/sh\nexec {REAL_PYTHON} "$@"\n', encoding="utf-8")
    (tmp_path / "bin/python").chmod(0o755)
    kernel = empty_kernel_wheel / f"6.1.0{kernel_cache.MARK}/linux"
    kernel.parent.mkdir()
    kernel.touch()
    kernel.with_name("digest").write_text(building.content_digest(), encoding="ascii")

    ran = checkout("multicast-harness/.ci/virtual-time restore saved", XDG_CACHE_HOME=str(tmp_path / "new"))

    assert ran.returncode == 0, ran.stderr
    assert str(kernel) in ran.stdout
    assert not (tmp_path / "saved").exists()


@pytest.mark.lab
def test_steps_run_python_tests_in_virtual_time_and_fail_without_a_kernel(tmp_path, request):
    command = PYTHON_STEPS[-2]["run"]
    try:
        kernel_cache.find()
    except HostError as error:
        pytest.skip(str(error))
    shutil.copytree(ROOT / "examples/python-cluster", tmp_path / "tests")
    # The fixture "run" replaces the interpreter, but the kernel needs the real one.
    argv = (sys.executable, "-m", *command.split(), "-k", "test_cluster_notices_a_dead_querier")
    subprocess.run(argv, cwd=tmp_path, check=True)
    assert list((tmp_path / "runs").iterdir())

    request.getfixturevalue("empty_kernel_wheel")
    environment = {**os.environ, "XDG_CACHE_HOME": str(tmp_path / "empty")}
    assert subprocess.run(argv, cwd=tmp_path, env=environment, check=False).returncode == 1


@pytest.mark.parametrize(("value", "expected"), [("true", ["--backend", "auto"]), ("false", [])])
def test_virtual_time_selects_auto_before_the_options(run, tmp_path, value, expected):
    def run_with_echo(script, **variables):
        return run(f'mcast() {{ shift 3; echo "$@"; }}\n{script}', **variables)

    ran = run_action(run_with_echo, tmp_path / "temp", {"virtual-time": value, "options": "--strict"})
    assert ran.stdout.split() == [*expected, "scenarios/", "--strict"]


def test_action_inputs_are_not_interpolated_into_scripts():
    assert not [step["name"] for step in ACTION["runs"]["steps"] if "${{" in step.get("run", "")]


@pytest.mark.slow
def test_three_github_shards_run_everything_once(run, tmp_path):
    """Copy each job's run folder to the report job, as artifacts would be. That job records the durations."""
    job = SHARDED_GITHUB["jobs"]["scenarios"]
    numbers = job["strategy"]["matrix"]["shard"]
    (merging,) = [step["run"] for step in SHARDED_GITHUB["jobs"]["report"]["steps"] if "run" in step]
    codes = []
    for number in numbers:
        values = {"matrix.shard": number, "strategy.job-total": len(numbers)}
        given = {
            name: re.sub(r"\$\{\{ (\S+) \}\}", lambda found, values=values: str(values[found[1]]), text)
            for name, text in used_by(job).items()
        }
        given["options"] += " --backend model"
        codes.append(run_action(run, tmp_path / f"machine-{number}", given).returncode)
        shutil.copytree(
            tmp_path / f"machine-{number}" / "multicast-runs", tmp_path / "runs" / given["artifact"]
        )
    merged = run(merging.splitlines()[-1].replace('"$RUNNER_TEMP/mcast/bin/mcast"', "mcast"))
    assert sorted(codes) == [0, 0, 1]
    assert (merged.returncode, merged.stderr) == (1, "1 passed, 1 failed\n")
    assert (tmp_path / "durations.json").exists()


@pytest.mark.slow
def test_three_gitlab_shards_run_everything_once(run, tmp_path):
    total, jobs, last = re.search(r"set `parallel: (\d+)`, and run `(.+?)`.\nThen run `(.+?)`", PAGE).groups()
    for number in range(1, int(total) + 1):
        run(f"{jobs} --harness-backend model", CI_NODE_INDEX=str(number), CI_NODE_TOTAL=total)
    merged = run(last)
    assert (merged.returncode, merged.stderr) == (1, "1 passed, 1 failed\n")
    for kept in ("runs/report.html", "runs/junit.xml", "durations.json"):
        assert (tmp_path / kept).stat().st_size


@pytest.mark.parametrize(
    "place",
    [
        "Vagrantfile",
        "lima.yaml",
        "Containerfile",
        "action.yml",
        "docs/guides/ci.md",
        ".github/workflows/release.yml",
    ],
)
def test_referenced_ci_scripts_exist(place):
    text = (ROOT / place).read_text(encoding="utf-8")
    scripts = set(re.findall(r"\.ci/([\w-]+)", text))
    assert all(os.access(ROOT / ".ci" / script, os.X_OK) for script in scripts), scripts


def test_lima_script_provisions_from_the_mounted_repository(tmp_path):
    clone = tmp_path / "my clone"
    (clone / "harness/multicast_harness").mkdir(parents=True)
    (clone / ".ci").mkdir()
    (clone / ".ci/provision").symlink_to("/bin/echo")
    (step,) = yaml.safe_load((ROOT / "lima.yaml").read_text(encoding="utf-8"))["provision"]
    mounts = f"findmnt() {{ echo '{tmp_path}'; echo '{clone}'; }}\n"

    output = subprocess.check_output(
        ["sh", "-c", mounts + step["script"].replace("{{.User}}", "ada")], text=True
    )

    assert output == "ada /opt/multicast-harness\n"
