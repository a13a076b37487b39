/*
 * Vector indexes: USING hnsw and USING ivfflat. Both are a k-means tree (sql/vector_index.h), whose
 * lists are key ranges of the index. The tree itself lies before them:
 *
 *   table id | index id | 00 00 | hash of the tree u64 | number u32      a chunk of the tree
 *   table id | index id | 1 + list u16 | the row's key | code | its size u16      the row's key
 *
 * To the code that writes, fills and checks entries, this is an inverted index with at most one
 * entry for each row.
 *
 * Invariants
 *  1 An index is *trained* if IndexDesc.vector_tree names a tree under its present table id and index
 *    id. An untrained index has no entries, and searches read the table. So whatever gives an index
 *    a new id, or copies it to another table, leaves it correct without knowing about trees.
 *  2 The tree of an index id never changes. An entry therefore follows from its row alone, which is
 *    how a writer finds the entry to delete. Training again means building an index with a new id.
 *  3 The tree is stored before a descriptor names it, and before any entry is written.
 */
#ifndef ROUTER_CATALOG_VECTOR_INDEX_H
#define ROUTER_CATALOG_VECTOR_INDEX_H

#include "opclass.h"
#include "sql/vector_index.h"

enum {
    VECTOR_TRAINED_ROWS_MIN = 1000, /* Fewer are searched exactly in well under a millisecond. */
    IVFFLAT_LISTS_DEFAULT = 100,
};

/* An index is trained again when its lists have become so many times as long. */
#define VECTOR_CROWDING_MAX 2.5

bool index_is_vector(const Sherd__V1__IndexDesc *ix);
bool index_is_ivfflat(const Sherd__V1__IndexDesc *ix);
struct vector_space vector_index_space(const Sherd__V1__TableDesc *t,
                                       const Sherd__V1__IndexDesc *ix);
/* The value of a storage parameter. */
int vector_index_option(const Sherd__V1__IndexDesc *ix, const char *name, int otherwise);

/* What the descriptor says about the tree. The numbers are those of the time of its training. */
struct tree_facts {
    struct vector_space space;
    uint64_t hash;
    int lists;
    double rows;
    double crowding; /* how many entries the list of a typical row had */
};
/* False if the index is untrained, or of another kind. */
bool vector_index_facts(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                        struct tree_facts *out);
/* Makes the index a trained one. The tree must have been stored. */
void vector_index_set_facts(struct arena *a, const Sherd__V1__TableDesc *t,
                            Sherd__V1__IndexDesc *ix, const struct tree_facts *facts);
/* The keys of the lists from `first` to before `end`. */
struct key_span vector_index_span(struct arena *a, const Sherd__V1__TableDesc *t,
                                  const Sherd__V1__IndexDesc *ix, int first, int end);

/* Who may have to read a tree from the shards. */
struct tree_reader {
    struct fiber *f;
    struct router *router;
    struct txn *txn; /* sees the trees that it has stored itself; may be NULL */
};

/* Writes the tree in the reader's transaction, or without one in transactions of its own. */
struct status *vector_tree_store(const struct tree_reader *by, const Sherd__V1__TableDesc *t,
                                 const Sherd__V1__IndexDesc *ix, struct slice tree,
                                 uint64_t *out_hash) STATUS_MUST_CHECK;
/* The tree of a trained index, for as long as the arena lasts. Each loop has a cache
 * (centroid_cache.h). CONFLICT if the index has been dropped. */
struct status *vector_tree_get(const struct tree_reader *by, const Sherd__V1__TableDesc *t,
                               const Sherd__V1__IndexDesc *ix, struct arena *a,
                               const struct vector_tree **out) STATUS_MUST_CHECK;
/* CORRUPT if the stored tree is not the one that the descriptor names. It uses no cache. */
struct status *vector_tree_verify(const struct tree_reader *by, const Sherd__V1__TableDesc *t,
                                  const Sherd__V1__IndexDesc *ix) STATUS_MUST_CHECK;

/* As index_term_keys(), for every kind of inverted index. */
struct status *index_entry_keys(const struct tree_reader *by, const Sherd__V1__TableDesc *t,
                                const Sherd__V1__IndexDesc *ix, const struct datum *row,
                                struct slice row_key, struct terms *out) STATUS_MUST_CHECK;

#endif
