/* What catalog.c and catalog_deferred.c share. catalog.c describes the map. */
#ifndef METADATA_CATALOG_IMPL_H
#define METADATA_CATALOG_IMPL_H

#include "deferred.h"
#include "metadata/catalog.h"

enum name_kind {
    NAME_DATABASE = 'd',
    NAME_SCHEMA = 's',
    NAME_TABLE = 't',
    NAME_SEQUENCE = 'q',
    NAME_INDEX = 'i',
    NAME_TYPE = 'y',
    NAME_ROUTINE = 'f', /* its database is the scope */
    NAME_ANY = 'n',
    NAME_OID = 'o',
    NAME_COMMENTED = 'c',
    NAME_MENTION = 'm',
    NAME_OWNER = 'w',
    NAME_ACCESS = 'a',
    NAME_MEMBER = 'b', /* its database is the scope */
    NAME_ROLE = 'r',   /* its oid is the scope */
    NAME_LOADED = 'l', /* marks the deferred item whose number is the scope */
};

struct catalog {
    uint32_t refs;
    uint64_t revision;
    uint64_t newest_index; /* see catalog_newest_index() */
    uint64_t routines_stamp;
    struct omap map;
    struct omap_entry *
        *retired; /* what an overlay has replaced: lookups live as long as the snapshot */
    size_t retired_count;
    uint64_t previous_revision; /* of the snapshot that the cache has made this one from */
    bool has_name_clash;        /* catalog_overlay_rebase() has overwritten a name */
    struct omap changed;        /* the keys in which they differ */
    struct deferred *deferred;  /* or NULL */
    uint64_t
        deferred_initials; /* a bit for the first byte of each of their names: see initial_bit() */
    struct catalog *working;     /* the present result of catalog_working_copy(), or NULL */
    size_t working_keys;         /* its size at the previous call */
    size_t working_step;         /* the most that it has grown between two calls */
    struct catalog_reads *reads; /* metadata/catalog_reads.h; or NULL */
    struct catalog *base;        /* with `reads`: the committed catalog under this overlay */
};

static inline void name_key(struct buf *out, enum name_kind kind, uint32_t scope, struct slice name)
{
    buf_clear(out);
    buf_put_u8(out, 0);
    buf_put_u8(out, (uint8_t)kind);
    buf_put_u32(out, scope);
    buf_put_slice(out, name);
}

typedef void (*name_fn)(struct catalog *c, struct slice name_key, struct slice meta_key);

static inline void drop_working_copy(struct catalog *c)
{
    catalog_unref(c->working);
    c->working = NULL;
}

static inline void drop_deferred(struct catalog *c)
{
    deferred_unref(c->deferred);
    c->deferred = NULL;
}

/* Calls fn for each name and search term of the descriptor. */
void catalog_each_name(struct catalog *c, struct omap_entry *e, name_fn fn);
void catalog_put_take(struct catalog *c, struct omap_entry *e);
/* Raises `newest_index`. */
void catalog_note_indexes(struct catalog *c, const struct omap_entry *e);

/* For a catalog that has `reads`. With `is_search` the key is a prefix. */
void catalog_reads_note(const struct catalog *c, struct slice key, bool is_search);
void catalog_reads_release(struct catalog *c);

/* As omap_get() and omap_scan_prefix(), after loading the deferred descriptors that could match. */
struct omap_entry *catalog_entry(const struct catalog *c, struct slice key);
/* The same for what a search has found, which is no read of its own. */
struct omap_entry *catalog_hit_entry(const struct catalog *c, struct slice key);
void catalog_scan(const struct catalog *c, struct slice prefix,
                  bool (*fn)(void *ctx, struct omap_entry *e), void *ctx);

#endif
