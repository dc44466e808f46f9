"""The generator, the lab and the comparison of the benchmark ``agreement.host_tools``."""
