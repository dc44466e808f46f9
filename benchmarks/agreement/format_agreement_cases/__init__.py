"""The cases and the comparison of ``benchmarks/agreement/format_agreement.py``."""
