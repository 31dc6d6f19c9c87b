"""The files that planc has written in a report directory, which users may share with it.

planc lists each file before it writes it, and deletes only listed files. That holds at any moment,
and so after a kill.

listing     the list, and the announcement of new files; read it first
changes     removes and moves the listed files of a tree
claims      stops a command whose outputs hold a file of the user's, or one that was edited
signatures  recognises the outputs that have come without a list
"""
