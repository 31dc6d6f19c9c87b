// Made from grammar/planc_vocabulary/measures.py: python -m planc_grammar.editors
#define LONGEST_PERCENTILE_KEYWORD 9
#define IS_PERCENTILE_KEYWORD(word) (strcmp(word, "latency") == 0 || strcmp(word, "staleness") == 0 || strcmp(word, "delivery") == 0)
