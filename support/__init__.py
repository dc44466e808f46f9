"""Code and data that tests and benchmarks share. CONTRIBUTING.md describes the folders.

This package imports neither ``tests`` nor ``benchmarks``, and is not installed with the product.
"""

from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[1]
