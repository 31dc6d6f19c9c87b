"""Code that no scenario runs.

coverage of the last runs -> the project's source -> functions and files nobody ran -> ranked
"""
