registry: pypi
packages: [ihatemoney==7.2.1, gunicorn==27.0.1]
writes: [add a participant, add a bill, edit the bill, delete the bill]
races:
  - { reproducer: two_participants_have_one_name, harm: duplicate, table: person, fix: unique-name }
  - { reproducer: an_edit_of_a_deleted_bill_gets_500, harm: server-error, table: "" }
  - { reproducer: a_second_budget_of_one_name_gets_500, harm: server-error, table: "" }
