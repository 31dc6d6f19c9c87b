// External scanner for the context-dependent tokens: a newline that ends a statement, a bar that
// starts a table row, a number with a unit, a percentile such as `p99`, and the end of a measure.
// It mirrors compiler/planc/syntax/lexer.py, and tests compare the two.

#include "percentile_keywords.h"
#include "tree_sitter/parser.h"

#include <string.h>

// In the order of `externals` in grammar.js.
enum Token { NEWLINE, ROW, QUANTITY, PERCENTILE, BRACE, MEASURE_END, NODE_COMMA, AFTER_KEYWORD, ERROR_SENTINEL };

void *tree_sitter_plan_external_scanner_create(void) { return NULL; }
void tree_sitter_plan_external_scanner_destroy(void *payload) { (void)payload; }
unsigned tree_sitter_plan_external_scanner_serialize(void *payload, char *buffer) {
  (void)payload, (void)buffer;
  return 0;
}
void tree_sitter_plan_external_scanner_deserialize(void *payload, const char *buffer, unsigned length) {
  (void)payload, (void)buffer, (void)length;
}

static void advance(TSLexer *lexer) { lexer->advance(lexer, false); }
static void skip(TSLexer *lexer) { lexer->advance(lexer, true); }

static bool is_blank(int32_t c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; }
static bool is_digit(int32_t c) { return c >= '0' && c <= '9'; }
static bool is_lower(int32_t c) { return c >= 'a' && c <= 'z'; }
// Both the micro sign and the Greek letter mu denote microseconds.
static bool is_letter(int32_t c) { return is_lower(c) || (c >= 'A' && c <= 'Z') || c == 0xB5 || c == 0x3BC; }
static bool is_word(int32_t c) { return is_letter(c) || is_digit(c) || c == '_'; }

static bool take(TSLexer *lexer, enum Token token) {
  lexer->result_symbol = token;
  return true;
}

// Reads a word of at most `size - 1` letters. No keyword of interest is longer.
static void read_word(TSLexer *lexer, char *word, unsigned size) {
  unsigned length = 0;
  for (; is_word(lexer->lookahead); advance(lexer)) {
    if (length < size - 1) word[length++] = lexer->lookahead < 128 ? (char)lexer->lookahead : '?';
  }
  word[length] = '\0';
}

static bool is_one_of(const char *word, const char *const *words) {
  for (; *words; words++) {
    if (strcmp(word, *words) == 0) return true;
  }
  return false;
}

// After `else`, `to NAME` makes a line of a mock, and no branch of an `if`.
static bool is_forwarding(TSLexer *lexer) {
  static const char *const others[] = {"", "and", "or", "in", "contains", "matches", NULL};
  char word[10];
  while (lexer->lookahead == ' ' || lexer->lookahead == '\t') advance(lexer);
  read_word(lexer, word, sizeof word);
  if (strcmp(word, "to") != 0) return false;
  while (lexer->lookahead == ' ' || lexer->lookahead == '\t') advance(lexer);
  read_word(lexer, word, sizeof word);
  return !is_one_of(word, others);
}

// A request continues on a line that is indented further and starts with one of its clauses. The
// request's own column is not known here, so a word that can also start a setting needs the
// hanging indent of `planc fmt`.
static bool is_clause(const char *word, unsigned column, int32_t next) {
  static const char *const clauses[] = {"json", "body", "form", "multipart", "query", "on", "from", "has", "times", "returns", "until", NULL};
  static const char *const settings[] = {"header", "timeout", "fails", "unknown", "only", NULL};
  if (next == '(' || next == '.') return false;
  return (column > 2 && is_one_of(word, clauses)) || (column > 5 && is_one_of(word, settings));
}

// A statement continues on a line that starts with one of these, with `}`, or with an expected `{`.
static bool goes_on(TSLexer *lexer, const bool *valid) {
  static const char *const words[] = {"and", "or", NULL};
  char word[11];
  if (lexer->lookahead == '}') return true;
  if (lexer->lookahead == '{') return valid[BRACE];
  unsigned column = lexer->get_column(lexer);
  read_word(lexer, word, sizeof word);
  if (strcmp(word, "else") == 0) return !is_forwarding(lexer);
  return is_one_of(word, words) || is_clause(word, column, lexer->lookahead);
}

static bool scan_newline(TSLexer *lexer, const bool *valid) {
  bool commented = false;
  advance(lexer);
  lexer->mark_end(lexer);
  for (;;) {
    while (is_blank(lexer->lookahead)) advance(lexer);
    if (lexer->lookahead != '#') break;
    commented = true;
    while (lexer->lookahead != '\n' && !lexer->eof(lexer)) advance(lexer);
  }
  if (lexer->eof(lexer)) return false;
  if (valid[ROW] && lexer->lookahead == '|') {
    // Comments between two rows are read first, and then the row.
    if (commented) return false;
    advance(lexer);
    lexer->mark_end(lexer);
    return take(lexer, ROW);
  }
  return valid[NEWLINE] && !goes_on(lexer, valid) && take(lexer, NEWLINE);
}

static void digits(TSLexer *lexer) {
  while (is_digit(lexer->lookahead) || lexer->lookahead == '_') advance(lexer);
}

// The units that can follow a slash directly after a number, as in `100/s`.
static bool is_rate(TSLexer *lexer) {
  static const char *const units[] = {"ns",  "us", "ms",  "s",    "sec", "secs", "second", "seconds", "m", "min", "mins",
                                      "minute", "minutes", "h", "hour", "hours", "d", "day", "days", NULL};
  char word[12];
  read_word(lexer, word, sizeof word);
  return is_one_of(word, units);
}

static bool scan_quantity(TSLexer *lexer) {
  digits(lexer);
  if (lexer->lookahead == '.') {
    advance(lexer);
    if (!is_digit(lexer->lookahead)) return false;
    while (is_digit(lexer->lookahead)) advance(lexer);
  }
  if (lexer->lookahead == '%') {
    advance(lexer);
    lexer->mark_end(lexer);
    return take(lexer, QUANTITY);
  }
  if (lexer->lookahead == '/') {
    advance(lexer);
    if (!is_rate(lexer)) return false;
    lexer->mark_end(lexer);
    return take(lexer, QUANTITY);
  }
  if (!is_letter(lexer->lookahead)) return false;
  while (is_letter(lexer->lookahead) || is_digit(lexer->lookahead)) advance(lexer);
  lexer->mark_end(lexer);
  if (lexer->lookahead == '/') {
    advance(lexer);
    if (is_lower(lexer->lookahead)) {
      while (is_lower(lexer->lookahead)) advance(lexer);
      lexer->mark_end(lexer);
    }
  }
  return take(lexer, QUANTITY);
}

static bool scan_percentile(TSLexer *lexer) {
  char word[LONGEST_PERCENTILE_KEYWORD + 2];
  advance(lexer);
  if (!is_digit(lexer->lookahead)) return false;
  while (is_digit(lexer->lookahead)) advance(lexer);
  if (lexer->lookahead == '.') {
    advance(lexer);
    if (!is_digit(lexer->lookahead)) return false;
    while (is_digit(lexer->lookahead)) advance(lexer);
  }
  lexer->mark_end(lexer);
  if (lexer->lookahead != ' ' && lexer->lookahead != '\t') return false;
  while (lexer->lookahead == ' ' || lexer->lookahead == '\t') advance(lexer);
  read_word(lexer, word, sizeof word);
  return IS_PERCENTILE_KEYWORD(word) && take(lexer, PERCENTILE);
}

static bool next_word_is(TSLexer *lexer, const char *wanted) {
  char word[8];
  while (lexer->lookahead == ' ' || lexer->lookahead == '\t') advance(lexer);
  read_word(lexer, word, sizeof word);
  return strcmp(word, wanted) == 0;
}

// A measure takes every word that can continue it. Its last word can also be a name, which a
// bracket, a field or the `=` of an argument continues.
static bool continues_measure(TSLexer *lexer, const bool *valid) {
  static const char *const windows[] = {"during", "outside", "before", "after", "between", NULL};
  char word[9];
  int32_t first = lexer->lookahead;
  if (first == '.' || first == '=') {
    advance(lexer);
    return lexer->lookahead != first;
  }
  read_word(lexer, word, sizeof word);
  if (strcmp(word, "in") == 0) return next_word_is(lexer, "bytes");
  if (strcmp(word, "over") == 0) return next_word_is(lexer, "time");
  if (strcmp(word, "of") == 0 || strcmp(word, "on") == 0 || is_one_of(word, windows)) return true;
  // `zone` and `python` can be names, but not in `zone east of` and `python "helpers:pick"`.
  return valid[AFTER_KEYWORD] && (first == '"' || (word[0] != '\0' && next_word_is(lexer, "of")));
}

static bool scan_measure_end(TSLexer *lexer, const bool *valid) {
  lexer->mark_end(lexer);
  if (lexer->lookahead == '(' || lexer->lookahead == '[') return false;
  while (lexer->lookahead == ' ' || lexer->lookahead == '\t') advance(lexer);
  if (valid[NODE_COMMA] && lexer->lookahead == ',') {
    advance(lexer);
    lexer->mark_end(lexer);
    return take(lexer, NODE_COMMA);
  }
  return !continues_measure(lexer, valid) && take(lexer, MEASURE_END);
}

bool tree_sitter_plan_external_scanner_scan(void *payload, TSLexer *lexer, const bool *valid) {
  (void)payload;
  // All tokens are valid only during error recovery, which resumes at newlines.
  bool recovering = valid[ERROR_SENTINEL];
  if (valid[MEASURE_END] && !recovering) return scan_measure_end(lexer, valid);
  while (is_blank(lexer->lookahead)) {
    if (lexer->lookahead == '\n' && (valid[NEWLINE] || valid[ROW])) return scan_newline(lexer, valid);
    skip(lexer);
  }
  if (recovering) return false;
  if (valid[QUANTITY] && is_digit(lexer->lookahead)) return scan_quantity(lexer);
  if (valid[PERCENTILE] && lexer->lookahead == 'p') return scan_percentile(lexer);
  return false;
}
