"""`planc mutate --source`: would the scenarios notice a mistake in the service's own code?

a healthy run, measured, and one in a copy of the project -> small changes of lines that ran there
-> each in such a copy, with the plans that ran that line -> the changes that no scenario noticed
"""
