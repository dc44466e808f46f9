"""MkDocs hooks that build the site with the repository's own layout.

Pages link to each other, to the Markdown files in the root folder and to scenario files by relative paths.
Keeping those paths makes every link work both in the site and in a repository browser.
"""

import posixpath
import re
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files

ROOT = Path(__file__).resolve().parents[2]
INDEX = "docs/README.md"
PUBLISHED = (
    "*.md",
    "LICENSE",
    "docs/**/*.md",
    "docs/images/*",
    "docs/tools/*.css",
    "benchmarks/README.md",
    "examples/README.md",
    "scenarios/**/*",
    "topologies/*",
    "schema/*",
)


def linked_pages(text: str) -> list[str]:
    """Return the pages that a part of the index links to, relative to the repository."""
    return [posixpath.normpath(f"docs/{link}") for link in re.findall(r"\]\(([^)]+\.md)\)", text)]


def on_config(config: MkDocsConfig) -> None:
    """Build the navigation from the headings and links in the index of the manual."""
    introduction, *sections = (ROOT / INDEX).read_text(encoding="utf-8").split("\n## ")
    groups = [{section.partition("\n")[0]: linked_pages(section)} for section in sections]
    config["nav"] = [*linked_pages(introduction), INDEX, *groups]


def on_files(files: Files, config: MkDocsConfig) -> Files:
    """Replace the files found in ``docs_dir`` with the published files of the repository."""
    theme = [file for file in files if file.src_dir != config.docs_dir]
    paths = sorted({path for pattern in PUBLISHED for path in ROOT.glob(pattern) if path.is_file()})
    published = [
        File(path.relative_to(ROOT).as_posix(), str(ROOT), config.site_dir, config.use_directory_urls)
        for path in paths
    ]
    return Files([*theme, *published])
