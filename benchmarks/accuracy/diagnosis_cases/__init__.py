"""The labs, faults and scoring of ``benchmarks/accuracy/diagnosis.py``. Nothing here imports the harness."""
