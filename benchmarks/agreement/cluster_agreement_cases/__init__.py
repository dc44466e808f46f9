"""The cases and the comparison of ``benchmarks/agreement/cluster_agreement.py``."""
