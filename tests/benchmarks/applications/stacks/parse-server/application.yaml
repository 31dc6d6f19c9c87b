registry: npm
packages: [parse-server@8.6.0]
writes: [create a book, review it, edit the book, delete the book]
