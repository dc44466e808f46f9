"""Search the variations of a scenario for fixes and for single points of failure."""
