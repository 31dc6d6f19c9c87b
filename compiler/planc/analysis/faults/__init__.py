"""Analysis of the statements that inject faults or upgrade nodes."""
