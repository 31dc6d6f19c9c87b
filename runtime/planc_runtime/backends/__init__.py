"""The simulator and the catalog of backends. The real ones are in `optional/backends`."""
