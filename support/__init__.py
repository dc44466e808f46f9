"""Code and data that tests and benchmarks share.

This package imports neither ``tests`` nor ``benchmarks``, and is not installed with the product.

``layouts`` has the files of healthy clusters in common layouts. Each other folder has a docstring.
"""

from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[1]
