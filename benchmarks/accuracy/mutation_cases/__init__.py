"""The mutants of the mutation benchmark, and the pytest plugin that tests them."""
