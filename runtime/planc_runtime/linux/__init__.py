"""Linux mechanisms that the `local` and `docker` backends share. They import no backend."""
