"""The loading of generated modules: their format version, their libraries and their facts."""
