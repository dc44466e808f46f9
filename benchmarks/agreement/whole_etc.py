"""Compare the results and the CPU time for tidy sites with those for their hosts' whole /etc.

python -m benchmarks.agreement.whole_etc                   20 generated changes
python -m benchmarks.agreement.whole_etc --changes 3 --keep DIR    one change, with its files

This is property 1 of agreement.site_properties with real files. Each node gets the /etc of a Debian 12 or
Debian 13 image, in turn, and invented accounts, keys, links and files with misleading names. The images
are built if they are not cached. The answers of import with predict, diagnose, check-change and rehearse
must not change, and neither must the text that check-change prints.

The CPU time is that of a new process for each command, on the first change with each image.
The exit code is 1 if a result differs, or if a command takes more than 1.5 times as long.
"""

import argparse
import difflib
import resource
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path

from _mcast.engine.images.preparation import prepare
from _mcast.image_sources import parse_source
from _mcast_site.rollouts.boot_check.image_choice import BASE_PACKAGES
from support.properties import answers, inputs
from support.properties.generator import Experiment
from support.properties.whole_etc import with_etc_of
from support.seeds import parse_seeds

RELEASES = ("bookworm", "trixie")
MAX_RATIO = 1.5


def image_root(release: str) -> Path:
    """Return the root folder of the image from which the nodes of a release boot by default."""
    source = replace(parse_source(f"debian:{release}"), packages=BASE_PACKAGES, installed=True)
    return prepare(source, Path(), print).root


def summary(old: Path, new: Path) -> list[str]:
    """Return the lines that check-change prints, without the folder of the two versions."""
    text = answers.mcast("check-change", old, new, "--no-lab", "--no-cache", "--jobs=1").text
    return text.replace(str(old.parent), "").splitlines()


def cpu_times(old: Path, new: Path) -> Iterator[tuple[str, float]]:
    """Yield the CPU time of each command."""
    commands = {
        "import": [new],
        "diagnose": [new, "--no-lab"],
        "check-change": [old, new, "--no-lab", "--no-cache", "--jobs=1"],
        "rehearse": [old, new, "--no-lab"],
    }
    for command, arguments in commands.items():
        start_s = _child_time()
        program = Path(sys.executable).with_name("mcast")
        subprocess.run([program, command, *arguments], capture_output=True, check=False, timeout=600)
        yield command, _child_time() - start_s


def _child_time() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the benchmark, and return its exit code."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--changes", type=parse_seeds, default="0-19", help="default: %(default)s")
    parser.add_argument("--no-times", action="store_true", help="do not measure the CPU time")
    parser.add_argument("--keep", type=Path, metavar="DIR", help="write the files of the changes to DIR")
    options = parser.parse_args(arguments)
    transforms = [with_etc_of(image_root(release), release) for release in RELEASES]
    untimed = set() if options.no_times else set(transforms)
    count, differing, ratios = 0, 0, []
    with tempfile.TemporaryDirectory() as temporary:
        for number in options.changes:
            experiment = Experiment(number, (options.keep or Path(temporary)) / str(number))
            transform = transforms[number % len(transforms)]
            tidy, whole = experiment.versions(inputs.whole), experiment.versions(transform)
            if whole is None:
                continue
            differences = list(experiment.differences(transform))
            differences += difflib.unified_diff(summary(*tidy), summary(*whole), n=0, lineterm="")
            count, differing = count + 1, differing + bool(differences)
            for difference in differences:
                print(f"change {number}, {experiment.change.layout}: {difference}", flush=True)
            if transform in untimed:
                untimed.remove(transform)
                for (command, tidy_s), (_, whole_s) in zip(cpu_times(*tidy), cpu_times(*whole), strict=True):
                    ratios.append(whole_s / tidy_s)
                    print(f"change {number}, {command}: {tidy_s:.1f} s and {whole_s:.1f} s", flush=True)
    print(f"{differing} of {count} changes get another result with a whole /etc")
    if ratios:
        print(f"a whole /etc takes {min(ratios):.2f} to {max(ratios):.2f} times the CPU time")
    return int(differing > 0 or max(ratios, default=0) > MAX_RATIO)


if __name__ == "__main__":
    sys.exit(main())
