"""The inputs of the benchmark of all features, and the commands that time them."""
