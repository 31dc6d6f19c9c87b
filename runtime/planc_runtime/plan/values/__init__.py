"""Values at run time: the scope that names them, and how they are compared and printed."""
