registry: npm
packages: [parse-server@8.6.0]
writes: [create a book, review it, edit the book, delete the book]
# Each start adds the indexes of the new classes to this collection.
decisions:
  - allow altered-write by parse_client.create_book in "_SCHEMA" "a start notes the indexes"
  - allow altered-write by parse_client.create_review in "_SCHEMA" "a start notes the indexes"
  - allow altered-write by parse_client.set_book in "_SCHEMA" "a start notes the indexes"
  - allow altered-write by parse_client.delete_book in "_SCHEMA" "a start notes the indexes"
  - allow unfinished-write by parse_client.create_book in "_SCHEMA" "a start notes the indexes"
  - allow unfinished-write by parse_client.create_review in "_SCHEMA" "a start notes the indexes"
  - allow unfinished-write by parse_client.set_book in "_SCHEMA" "a start notes the indexes"
  - allow unfinished-write by parse_client.delete_book in "_SCHEMA" "a start notes the indexes"
