"""The real switches and the scenarios of ``benchmarks/accuracy/calibration.py``."""
