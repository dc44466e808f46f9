"""The scenario clock, and the records that a lab's devices write."""
