"""Labs with random changes for ``benchmarks/accuracy/replica.py``. They share no code with the diagnosis."""
