"""Network diagrams. A plan is laid out once and can be written as SVG, Graphviz or draw.io."""
