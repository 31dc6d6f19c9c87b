"""Code coverage of the nodes, in one model for all languages.

1. Each process writes its language's own data into its node's folder (`node_folder`).
   Commands, such as those of `exec` steps, have such folders too (`command_journal`).
2. At the end of a scenario, `conversion` has each language's own tool read that data (`readers`),
   and names the files as the project does (`source_tree`).
3. For the reports, `run_coverage` merges the scenarios, and `denominator` adds the source files
   that no node loaded.
4. `ownership` gives each plan the files of its own programs.
"""
