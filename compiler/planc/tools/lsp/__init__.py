"""Language server for plans.

    text ── chunks ── name index ── project ── one module per LSP request ── server

A file is split into chunks at its top-level declarations (`parsed_chunks`). Each chunk is parsed
once and has its own `name_index` with chunk-relative offsets, so a keystroke reparses one chunk
regardless of the file size. `project_index` resolves names across chunks and files. The compiler
computes diagnostics on whole files in a separate process (`diagnostics_process`).

The server never runs or imports code that a plan names.
"""
