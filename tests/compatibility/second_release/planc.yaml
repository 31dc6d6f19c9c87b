# The defaults apply.
