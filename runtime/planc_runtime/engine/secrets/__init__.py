"""The secrets of a run: the dotenv files from which they come, and their masking."""
