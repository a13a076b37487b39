/* Limits of the SQL front half: everything that comes from a client has one. */
#ifndef ROUTER_ANALYZE_LIMITS_H
#define ROUTER_ANALYZE_LIMITS_H

#define PARSE_BYTES_MAX ((size_t)16 << 20) /* text of one request; beyond: 54000 */
#define PARSE_INLINE_MAX ((size_t)32 << 10) /* longer ones (milliseconds) are parsed on a thread */
#define PARSE_INLINE_HEIGHT_MAX 400         /* and so are higher trees */
#define PARSE_NESTING_MAX 10000             /* open parentheses and CASEs; beyond: 54001 */
#define PARSE_CHAIN_MAX 25000               /* words and operators above each other: parse_depth.h */
#define PARSE_TREE_BYTES_MAX ((size_t)1 << 30) /* of an unpacked tree; beyond: 53200 */
#define PLAN_BUDGET ((size_t)512 << 20)       /* of a plan's arena */
#define PLAN_MARGIN                                                                                \
    ((size_t)160 << 20) /* kept free for arrays that one node may need; beyond: 53200 */
#define FOLDED_BYTES_MAX                                                                           \
    ((size_t)256 << 10)    /* for a constant expression's value while it is planned */
#define EXPRS_A_TURN 4096  /* expressions analyzed before others have a turn: a millisecond */
#define TARGETS_MAX 1664   /* columns of a result, as PostgreSQL */
#define TABLES_MAX 20000   /* uses of tables and views in a statement, those inside views too */
#define WITH_QUERIES_MAX 10000 /* of a statement */
#define FROM_ITEMS_MAX 2000    /* of one FROM clause */
#define WRITE_OPS_MAX 2048 /* key operations in one call of txn_write() */
#define WRITE_BYTES_MAX ((size_t)1 << 20) /* ... and bytes */
#define SPANS_MAX 4096                    /* of one fragment: IN lists beyond are filtered */
#define LOOKUP_BATCH 1024                 /* outer rows of one round of a lookup join */

#endif
