"""The generator and the comparison of ``benchmarks/agreement/datagram_agreement.py``."""
