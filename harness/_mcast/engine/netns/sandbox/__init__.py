"""The sandboxes of a lab's devices, and the supervision of the programs that run in them."""
