/*
 * Access methods and operator classes, and the keys of inverted indexes.
 *
 * There are two kinds of index. An ordered one has an entry a row (table.c). An inverted one has an
 * entry for each term of each of its columns (sql/terms.h), and none for NULL:
 *
 *   table id | index id | number of the column u8 | the term, as a bytea in a key | the row's key
 *
 * with the row's key as its value; so the entries of a term are in the order of the table. An index
 * is inverted if its method is gin, or if one of its columns has an operator class with terms.
 */
#ifndef ROUTER_ANALYZE_OPCLASS_H
#define ROUTER_ANALYZE_OPCLASS_H

#include "router/env.h"
#include "sql/extension.h"
#include "sql/terms.h"

struct access_method {
    const char *name;
    uint32_t oid, handler; /* of pg_am */
    bool has_many_columns, has_include;
};
const struct access_method *access_method_at(size_t i);           /* NULL behind the last */
const struct access_method *access_method_find(const char *name); /* "" is btree; NULL: none */

/* Those that are more than a type's own order. */
struct opclass {
    const char *method, *name;
    uint32_t oid, family;
    type_oid type; /* maybe polymorphic */
    bool is_default;
    const struct term_class *terms; /* or NULL */
};
const struct opclass *opclass_at(size_t i); /* NULL behind the last */
/* The rows of pg_opclass, which has the default btree classes too. Some have the oid 0, and are no
 * rows. False after the last. */
bool opclass_listed_at(size_t i, struct opclass *out);
const char *opclass_family_name(const struct opclass *c);
/* For pg_index.indclass. */
uint32_t index_opclass_oid(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                           size_t column);
/* For pg_partitioned_table.partclass. */
uint32_t partition_opclass_oid(const Sherd__V1__PartitionKey *key, size_t column);
bool opclass_takes(const struct opclass *c, type_oid type);
/* By its name whatever the type is, or with "" the type's default; NULL: none. */
const struct opclass *opclass_find(const char *method, const char *name, type_oid type);
const struct opclass *index_opclass(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                                    size_t column);

/* Of inverted indexes. */
const struct term_class *index_term_class(const Sherd__V1__TableDesc *t,
                                          const Sherd__V1__IndexDesc *ix, size_t column);
/* Appends what the keys of a term's entries begin with; is_prefix: of all terms that begin so. */
void index_term_head(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix, size_t column,
                     struct slice term, bool is_prefix, struct buf *out);
/* The keys of a row's entries, ascending, in out's arena. */
struct status *index_term_keys(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                               const struct datum *row, struct slice row_key,
                               struct terms *out) STATUS_MUST_CHECK;
/* Sorts them and drops the repeated ones; returns how many are left. */
int keys_sort_unique(struct slice *keys, int n);

/* The one that gives the access method its classes for plain types, or none. */
enum extension extension_of_method(const char *method);
/* Whose operator class a column of an index has. */
enum extension extension_of_class(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                                  size_t column);

#endif
