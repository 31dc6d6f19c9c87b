"""The manual as the installed package has it, for `planc explain`.

pages         reads the pages, and divides them into sections
definitions   finds the sections that define a word
search        finds the sections that best match any other text
plain_text    prepares a section for a terminal
"""
