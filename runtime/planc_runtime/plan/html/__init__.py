"""HTML pages as a browser reads them: their charsets, their elements and their forms."""
