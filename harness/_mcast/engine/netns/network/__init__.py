"""Assembly of a lab's devices from a plan, and the limits of the ``netns`` backend."""
