# SPDX-License-Identifier: Apache-2.0 OR GPL-2.0-only
"""Write the kernel for virtual time as a wheel, together with an archive of its corresponding source.

"make kernel-wheel" runs this script. It builds the kernel, unless the cache has one that was built from the
same source archive, patches and configuration. Whoever distributes the wheel must also offer the archive
(GPL-2.0, section 3).
"""

import base64
import difflib
import hashlib
import re
import shutil
import stat
import sys
import tarfile
import tempfile
import zipfile
from pathlib import Path, PurePosixPath

import click

from _mcast.cli.shared.progress import ProgressLine
from _mcast.engine.kernels import building, cache
from _mcast.errors import HarnessError
from _mcast.net.sockets.platform import cores

LICENCES = ("COPYING", "LICENSES/preferred/GPL-2.0", "LICENSES/exceptions/Linux-syscall-note")
PATCH = "harness.patch"
METADATA = """\
Metadata-Version: 2.4
Name: multicast-harness-kernel
Version: {version}
Summary: A User Mode Linux kernel for the labs of multicast-harness in virtual time
License-Expression: GPL-2.0-only WITH Linux-syscall-note
License-File: COPYING
License-File: GPL-2.0
License-File: Linux-syscall-note
Description-Content-Type: text/plain

This is a modified Linux kernel, which comes without any warranty. Its complete corresponding source is the
file {source_name}, which is available {source_place}.
"""
WHEEL = "Wheel-Version: 1.0\nGenerator: multicast-harness\nRoot-Is-Purelib: false\nTag: {tag}\n"
SOURCE_README = """\
This is the complete corresponding source of the kernel {release} in multicast-harness-kernel.
The kernel, the patch and the build scripts are available under GPL-2.0. To build the kernel, run:

    mkdir linux && tar -xf {archive} -C linux --strip-components=1 && cd linux
    patch -p1 <../{patch}
    cp ../config .config
    make ARCH=um LOCALVERSION={mark} olddefconfig linux
    strip linux

To install it, copy the file "linux" to ~/.cache/multicast-harness/kernels/{release}/.
The folder "scripts" contains the scripts that generated the patch and the configuration, and built the wheel.
"""


def provide_kernel(archive: Path) -> cache.Kernel:
    """Return a kernel that was built from exactly this archive. Build it if necessary."""
    for kernel in cache.kernels():
        if building.is_up_to_date(kernel) and building.is_built_from(kernel, archive):
            return kernel
    line = ProgressLine(sys.stderr, 1)
    try:
        return building.build(archive, cores(), line.set_activity)
    finally:
        line.clear()


def read_sources(archive: Path, names: set[str]) -> dict[str, str]:
    """Return the text of the named files in a source archive. The names omit its top folder."""
    texts = {}
    with tarfile.open(archive, "r|*") as stream:
        for member in stream:
            name = str(PurePosixPath(*PurePosixPath(member.name).parts[1:]))
            if name in names and (file := stream.extractfile(member)) is not None:
                texts[name] = file.read().decode()
    if missing := names - texts.keys():
        raise click.ClickException(f"{archive} lacks {', '.join(sorted(missing))}")
    return texts


def format_patch(originals: dict[str, str]) -> str:
    """Return the harness's changes to the given source files as a unified diff."""
    lines: list[str] = []
    with tempfile.TemporaryDirectory() as tree:
        for name, text in originals.items():
            Path(tree, name).parent.mkdir(parents=True, exist_ok=True)
            Path(tree, name).write_text(text, encoding="utf-8")
        building.apply_patches(Path(tree))
        for name, text in sorted(originals.items()):
            with Path(tree, name).open(encoding="utf-8") as patched:
                old_lines = re.findall(r".*\n", text)  # splitlines would also split at form feeds
                lines += difflib.unified_diff(old_lines, list(patched), f"a/{name}", f"b/{name}")
    return "".join(lines)


def wheel_version(kernel: cache.Kernel) -> str:
    """Return the version of the patches, followed by the version of Linux, such as 10.6.1.197."""
    linux = kernel.release.removesuffix(cache.MARK)
    if not re.fullmatch(r"\d+(\.\d+)*", linux):
        raise click.ClickException(f"Linux {linux} is not a final release, so it has no wheel version")
    return f"{cache.WHEEL_SERIES}.{linux}"


def wheel_tag(binary: bytes) -> str:
    """Return the tag that makes pip reject the wheel if the host's C library is too old for the kernel."""
    versions = [int(minor) for minor in re.findall(rb"\0GLIBC_2\.(\d+)", binary)]
    if not versions:
        raise click.ClickException("the kernel is not linked with glibc; build the wheel on Debian 12")
    return f"py3-none-manylinux_2_{max(versions)}_x86_64"


def write_wheel(path: Path, files: dict[str, bytes], record_name: str) -> None:
    """Write a wheel with the given files and their RECORD. Only the kernel is executable."""
    record = ""
    for name, data in files.items():
        digest = base64.urlsafe_b64encode(hashlib.sha256(data).digest()).rstrip(b"=").decode()
        record += f"{name},sha256={digest},{len(data)}\n"
    record += f"{record_name},,\n"
    with zipfile.ZipFile(path, "w") as wheel:
        for name, data in {**files, record_name: record.encode()}.items():
            entry = zipfile.ZipInfo(name)
            mode = 0o755 if PurePosixPath(name).name == "linux" else 0o644
            entry.external_attr = (stat.S_IFREG | mode) << 16
            wheel.writestr(entry, data, zipfile.ZIP_DEFLATED, 9)


def pack_wheel(
    kernel: cache.Kernel, patch: str, licences: dict[str, str], metadata: str, folder: Path
) -> None:
    """Write the wheel into a folder."""
    name = f"{cache.WHEEL_PACKAGE}-{wheel_version(kernel)}"
    tag = wheel_tag(kernel.path.read_bytes())
    kernel_folder = f"{cache.WHEEL_PACKAGE}/{kernel.release}"
    files = {
        f"{kernel_folder}/{path.name}": path.read_bytes() for path in sorted(kernel.path.parent.iterdir())
    }
    files[f"{kernel_folder}/{PATCH}"] = patch.encode()
    files[f"{cache.WHEEL_PACKAGE}/__init__.py"] = b'"""A User Mode Linux kernel for multicast-harness."""\n'
    for licence, text in licences.items():
        files[f"{name}.dist-info/licenses/{licence}"] = text.encode()
    files[f"{name}.dist-info/METADATA"] = metadata.encode()
    files[f"{name}.dist-info/WHEEL"] = WHEEL.format(tag=tag).encode()
    write_wheel(folder / f"{name}-{tag}.whl", files, f"{name}.dist-info/RECORD")


def pack_source(
    kernel: cache.Kernel, patch: str, licences: dict[str, str], archive: Path, path: Path
) -> None:
    """Write the corresponding source as a tar file. It is not compressed, because the Linux archive is."""
    readme = SOURCE_README.format(release=kernel.release, archive=archive.name, patch=PATCH, mark=cache.MARK)
    with tempfile.TemporaryDirectory() as folder:
        for name, text in {"README": readme, PATCH: patch, **licences}.items():
            Path(folder, name).write_text(text, encoding="utf-8")
        shutil.copy(kernel.path.with_name("config"), folder)
        scripts = Path(folder, "scripts")
        shutil.copytree(Path(building.__file__).parent, scripts, ignore=shutil.ignore_patterns("__pycache__"))
        shutil.copy(__file__, scripts)
        Path(folder).chmod(0o755)
        with tarfile.open(path, "w", dereference=True) as tar:
            tar.add(folder, path.stem)
            tar.add(archive, f"{path.stem}/{archive.name}")


def pack(kernel: cache.Kernel, archive: Path, source_url: str | None, folder: Path) -> None:
    """Write the wheel and the source archive into a folder."""
    patched_names = {patch.file for patch in building.CHANGES}
    patched_names |= {patch.unless.file for patch in building.CHANGES if patch.unless}
    texts = read_sources(archive, patched_names | set(LICENCES))
    patch = format_patch({name: texts[name] for name in patched_names})
    licences = {PurePosixPath(name).name: texts[name] for name in LICENCES}
    version = wheel_version(kernel)
    source_name = f"{cache.WHEEL_PACKAGE}-{version}-source.tar"
    source_place = f"at {source_url}" if source_url else "from the same place as this wheel"
    metadata = METADATA.format(version=version, source_name=source_name, source_place=source_place)
    pack_wheel(kernel, patch, licences, metadata, folder)
    pack_source(kernel, patch, licences, archive, folder / source_name)


@click.command(help=__doc__)
@click.option(
    "--source",
    type=click.Path(exists=True, dir_okay=False, path_type=Path),
    help="Kernel source archive. Defaults to the newest source in /usr/src.",
)
@click.option("--source-url", help="The page that will offer the source archive, for the wheel's metadata.")
@click.option(
    "--output", type=click.Path(file_okay=False, path_type=Path), default="dist", help="Defaults to dist."
)
def main(source: Path | None, source_url: str | None, output: Path) -> None:
    """Build the wheel and the source archive, and print their paths."""
    archive = source or building.newest_source()
    if archive is None:
        raise click.ClickException(
            "there is no kernel source in /usr/src; install linux-source or use --source"
        )
    try:
        kernel = provide_kernel(archive)
        output.mkdir(parents=True, exist_ok=True)
        click.echo(f"packing Linux {kernel.release} and {archive.name}", err=True)
        # The files appear only when both are complete.
        with tempfile.TemporaryDirectory(prefix=".packing-", dir=output) as folder:
            pack(kernel, archive, source_url, Path(folder))
            for path in sorted(Path(folder).iterdir()):
                click.echo(path.replace(output / path.name))
    except (HarnessError, OSError) as error:
        raise click.ClickException(str(error)) from error


if __name__ == "__main__":
    main()
