registry: pypi
# Only the planted bug uses `redis`.
packages: ["kinto[postgresql]==26.5.0", redis==6.4.0]
writes: [create a collection, create a record, edit the record, delete the record]
races:
  - { reproducer: an_edit_undoes_a_deletion, harm: lost-update, table: objects, fix: row-lock }
