"""Edits of a site's files. An edit that contains "<n>" is repeated with the number of each node."""

import shutil
from collections.abc import Callable, Iterator
from pathlib import Path

Edit = Callable[[Path], None]


def _expand(site: Path, *texts: str) -> Iterator[tuple[str, ...]]:
    if not any("<n>" in text for text in texts):
        yield texts
        return
    for node in sorted(site.glob("*[1-9]/etc")):
        yield tuple(text.replace("<n>", node.parent.name[-1]) for text in texts)


def replace(file: str, old: str, new: str) -> Edit:
    """Replace every occurrence of a text, which must occur."""

    def edit(site: Path) -> None:
        for name, before, after in _expand(site, file, old, new):
            text = (site / name).read_text()
            if before not in text:
                raise ValueError(f"{site / name} does not contain {before!r}")
            (site / name).write_text(text.replace(before, after))

    return edit


def insert_after(file: str, anchor: str, text: str) -> Edit:
    return replace(file, anchor, anchor + text)


def insert_before(file: str, anchor: str, text: str) -> Edit:
    return replace(file, anchor, text + anchor)


def append(file: str, text: str) -> Edit:
    """Append to a file, which is created if necessary."""

    def edit(site: Path) -> None:
        for name, addition in _expand(site, file, text):
            (site / name).parent.mkdir(parents=True, exist_ok=True)
            with (site / name).open("a") as opened:
                opened.write(addition)

    return edit


def remove(path: str) -> Edit:
    """Remove a file or a folder."""

    def edit(site: Path) -> None:
        for (name,) in list(_expand(site, path)):
            if (site / name).is_dir():
                shutil.rmtree(site / name)
            else:
                (site / name).unlink()

    return edit
