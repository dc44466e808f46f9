"""Search the variations of a scenario for fixes, single points of failure and harmful sequences of faults."""
