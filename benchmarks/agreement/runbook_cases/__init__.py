"""The faults and the follower of the benchmarks that follow runbooks literally."""
