/*
 * Boolean queries over operands: the types ltxtquery and query_int. They have the operators !, &
 * and |, which bind in that order, and parentheses.
 *
 * A query is stored in postfix order. An operator is its own character, and an operand is the byte
 * 'v', a varint length and the operand's canonical text. Readers accept any bytes.
 */
#ifndef SQL_EXTENSION_LOGIC_QUERY_H
#define SQL_EXTENSION_LOGIC_QUERY_H

#include "../search/text_search.h"
#include "sql/terms.h"

/* Reads one operand at in->at, and appends its canonical text. */
typedef struct status *(*logic_operand_reader)(struct ts_input *in, struct buf *out);
struct status *logic_parse(struct arena *a, struct slice text, logic_operand_reader read,
                           struct datum *out) STATUS_MUST_CHECK;
void logic_format(const struct datum *query, struct buf *out);

typedef struct status *(*logic_operand_test)(const void *ctx, struct slice operand, bool *out);
struct status *logic_evaluate(const struct datum *query, logic_operand_test test, const void *ctx,
                              bool *out) STATUS_MUST_CHECK;

/* Adds to q what a matching value must have. `add` does that for one operand. */
typedef struct status *(*logic_operand_terms)(struct term_query *q, struct slice operand);
struct status *logic_terms(const struct datum *query, logic_operand_terms add,
                           struct term_query *q) STATUS_MUST_CHECK;

#endif
