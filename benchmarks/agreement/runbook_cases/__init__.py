"""The sites, the cases and the follower of the benchmarks that follow runbooks literally."""
