((comment) @injection.content
  (#set! injection.language "comment"))

(comparisons "matches" . (text (content) @injection.content)
  (#set! injection.language "regex"))
