"""The last stage of `planc init`, which runs the printed plan without faults."""
