"""The cases and the comparison of ``benchmarks/cluster_agreement.py``."""
