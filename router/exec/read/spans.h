/* From the key condition of a scan (plan/key_cond.h) to the spans of its index. */
#ifndef ROUTER_EXEC_SPANS_H
#define ROUTER_EXEC_SPANS_H

#include "exec/exec.h"
#include "sql/lookup.h"

/* As scan_spans(), but for EXPLAIN: a skip scan reads nothing, and gives the range that it skips
 * through. */
struct status *scan_spans_unread(struct run *r, struct arena *a, const struct scan *s,
                                 struct span_list *out) STATUS_MUST_CHECK;

/* How the equalities of a scan make a key from an outer row. */
struct key_form scan_key_form(struct arena *a, const struct scan *s);

/* skip.c: the rows of the fragment, but for some that have the same first `ncolumns` key columns as
 * a row before them. Those columns must be among the decoded ones. */
struct op *op_skip(struct run *r, struct arena *a, const struct scan *s, const struct fragment *fr,
                   int ncolumns);
/* skip.c: reads each span by itself, and merges their rows by the scan's `merged_by`. */
struct op *op_merged_spans(struct run *r, struct arena *a, const struct scan *s,
                           const struct fragment *fr);

#endif
