/*
 * How a table is sharded: WITH (sharding, shards, colocate_with) of CREATE and ALTER TABLE.
 *
 * range      the default: the table shares shards with others and is split by size
 * hash       the rows lie in buckets, each a shard from the start
 * colocated  the rows lie in the buckets of a hash-sharded table (sql/codec.h). The bucket comes
 *            from as many leading columns of the primary key as that table's has, so rows that
 *            agree in them share a shard, whatever becomes of that shard
 * reference  one shard of its own, never split, with a replica on every shard node
 *
 * Borders are made by the metadata group's scheduler: the job is put together with the table.
 * A table that others are co-located with must not go before them: who adds one touches its
 * descriptor, who drops it compares it.
 */
#include "reshard.h"

#include "alter.h"
#include "analyze/analyze.h"
#include "catalog/mentions.h"
#include "ddl/copy/move_plan.h"
#include "router_internal.h"

#include "catalog/table_set.h"
#include "metadata/buckets.h"

#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#define HASH_SHARDS_DEFAULT 4

/* ---- WITH (...) ---- */

struct option {
    char text[272]; /* two quoted names */
    int64_t number;
};

static struct option option_value(const PgQuery__DefElem *e)
{
    struct option o = {.number = 0};
    const PgQuery__Node *arg = e->arg;
    if (arg == NULL) {
        return o;
    }
    if (arg->node_case == PG_QUERY__NODE__NODE_STRING) {
        snprintf(o.text, sizeof(o.text), "%s", arg->string->sval);
        o.number = strtoll(o.text, NULL, 10);
    } else if (arg->node_case == PG_QUERY__NODE__NODE_INTEGER) {
        o.number = arg->integer->ival;
        snprintf(o.text, sizeof(o.text), "%lld", (long long)o.number);
    } else if (arg->node_case == PG_QUERY__NODE__NODE_TYPE_NAME) { /* a name without quotes */
        const PgQuery__TypeName *tn = arg->type_name;
        if (tn->n_names == 2) {
            snprintf(o.text, sizeof(o.text), "%s.%s", node_str(tn->names[0]),
                     node_str(tn->names[1]));
        } else if (tn->n_names > 0) {
            snprintf(o.text, sizeof(o.text), "%s", node_str(tn->names[tn->n_names - 1]));
        }
    }
    return o;
}

struct wanted {
    bool has_sharding;
    Sherd__V1__Sharding sharding;
    int64_t shards;     /* 0 = not given */
    char *colocate;     /* or NULL */
    bool has_no_effect; /* one of PostgreSQL's parameters was there */
};

static struct status *take_option(struct ddl *d, const PgQuery__DefElem *e, struct wanted *w)
{
    struct option o = option_value(e);
    if (strcmp(e->defname, "sharding") == 0) {
        w->has_sharding = true;
        if (strcasecmp(o.text, "hash") == 0) {
            w->sharding = SHERD__V1__SHARDING__SHARDING_HASH;
        } else if (strcasecmp(o.text, "range") == 0) {
            w->sharding = SHERD__V1__SHARDING__SHARDING_RANGE;
        } else if (strcasecmp(o.text, "reference") == 0) {
            w->sharding = SHERD__V1__SHARDING__SHARDING_REFERENCE;
        } else {
            return status_hint(status_new(INVALID, "invalid value for sharding: \"%s\"", o.text),
                               "Use 'range', 'hash' or 'reference'.");
        }
    } else if (strcmp(e->defname, "shards") == 0) {
        if (o.number < 1 || o.number > META_BUCKETS_MAX) {
            return status_new(INVALID, "shards must be between 1 and %u", META_BUCKETS_MAX);
        }
        w->shards = o.number;
    } else if (strcmp(e->defname, "colocate_with") == 0) {
        if (o.text[0] == '\0') {
            return status_hint(status_new(INVALID, "colocate_with names no table"),
                               "Write colocate_with = 'orders'.");
        }
        w->colocate = arena_strdup(d->a, o.text);
    } else if (strcmp(e->defname, "oids") == 0) {
        if (e->arg == NULL || strcasecmp(option_text(d, e), "false") != 0) {
            return status_new(UNSUPPORTED, "tables declared WITH OIDS are not supported");
        }
    } else if ((e->defnamespace != NULL && strcmp(e->defnamespace, "toast") == 0) ||
               table_option_is_known(e)) {
        PgQuery__Node n = PG_QUERY__NODE__INIT, *one[1] = {&n};
        n.node_case = PG_QUERY__NODE__NODE_DEF_ELEM;
        n.def_elem = (PgQuery__DefElem *)(uintptr_t)e;
        TRY(check_table_options(d, 1, one));
        if (!w->has_no_effect && !table_option_has_effect(e)) {
            ddl_notice(d, "storage parameter \"%s\" is accepted and has no effect", e->defname);
            w->has_no_effect = true;
        }
    } else {
        return status_hint(
            status_new(INVALID, "unrecognized parameter \"%s\"", e->defname),
            "sharding, shards, colocate_with, replicas, regions, leader_region, gc_ttl, past_reads "
            "and PostgreSQL's storage parameters are known.");
    }
    return NULL;
}

/* ---- colocate_with ---- */

static const char *sharding_name(Sherd__V1__Sharding s)
{
    return s == SHERD__V1__SHARDING__SHARDING_HASH        ? "hash"
           : s == SHERD__V1__SHARDING__SHARDING_REFERENCE ? "reference"
                                                          : "range";
}

/* The table that the option names, if rows of another can lie in its buckets. */
static struct status *near_table(struct ddl *d, const struct wanted *w,
                                 const Sherd__V1__TableDesc **out)
{
    /* The name is taken as it is spelled, or else as SQL would read it, which is how it is shown. */
    const char *dot = strrchr(w->colocate, '.'), *name = dot != NULL ? dot + 1 : w->colocate;
    const char *schema =
        dot != NULL ? arena_strndup(d->a, w->colocate, (size_t)(dot - w->colocate)) : NULL;
    if (peek_table(d, schema, name) == NULL && strchr(w->colocate, '"') != NULL) {
        TRY(name_split(d->a, slice_str(w->colocate), &schema, &name));
    }
    const Sherd__V1__TableDesc *near;
    TRY(find_table(d, schema, name, RIGHT_REFERENCES, false, &near)); /* It cannot be dropped then. */
    const Sherd__V1__TableDesc *root = catalog_table_by_id(
        d->catalog, near->colocate_with != 0 ? near->colocate_with : near->colocate_later_id);
    if (root != NULL) {
        return status_hint(
            status_new(INVALID, "table \"%s\" is itself co-located with another", near->name),
            "Use colocate_with = '%s'.", root->name);
    }
    if (w->has_sharding && w->sharding != SHERD__V1__SHARDING__SHARDING_HASH) {
        return status_hint(status_new(INVALID,
                                      "colocate_with and sharding = '%s' contradict each other",
                                      sharding_name(w->sharding)),
                           "A co-located table is sharded as the table that it is placed with.");
    }
    if (near->sharding != SHERD__V1__SHARDING__SHARDING_HASH) {
        return status_hint(
            status_new(UNSUPPORTED,
                       "co-location with table \"%s\", whose sharding is '%s', is not supported",
                       near->name, sharding_name(near->sharding)),
            near->sharding == SHERD__V1__SHARDING__SHARDING_REFERENCE
                ? "A reference table has a replica on every node already."
                : "Tables with sharding = 'hash' can be co-located with. Range-sharded tables "
                  "share "
                  "shards until they are split by size.");
    }
    if (near->indexes[0]->index_id != PRIMARY_INDEX_ID) {
        TRY(version_need(meta_version(d->router->meta), FEATURE_RESHARD));
    }
    if (w->shards != 0 && w->shards != near->hash_buckets) {
        return status_hint(status_new(INVALID, "shards = %lld, but table \"%s\" has %u",
                                      (long long)w->shards, near->name, near->hash_buckets),
                           "Leave shards out: it is taken from \"%s\".", near->name);
    }
    *out = near;
    return NULL;
}

static struct status *take_sharding(Sherd__V1__TableDesc *t, const struct wanted *w)
{
    t->sharding = w->sharding;
    if (t->sharding != SHERD__V1__SHARDING__SHARDING_HASH) {
        t->hash_buckets = 0;
        return w->shards == 0 ? NULL
                              : status_hint(status_new(INVALID, "shards is for hash sharding"),
                                            "Add sharding = 'hash'.");
    }
    if (w->shards > 0 || t->hash_buckets == 0) {
        t->hash_buckets = w->shards > 0 ? (uint32_t)w->shards : HASH_SHARDS_DEFAULT;
    }
    return NULL;
}

struct status *sharding_options(struct ddl *d, Sherd__V1__TableDesc *t, size_t n,
                                PgQuery__Node **options, const Sherd__V1__TableDesc **out_near)
{
    struct wanted w = {.sharding = SHERD__V1__SHARDING__SHARDING_RANGE};
    *out_near = NULL;
    for (size_t i = 0; i < n; i++) {
        TRY(take_option(d, options[i]->def_elem, &w));
    }
    if (w.colocate != NULL) {
        return near_table(d, &w, out_near);
    }
    return take_sharding(t, &w);
}

/* Rows that share buckets move together, and only by a job. */
static struct status *check_change(struct ddl *d, const Sherd__V1__TableDesc *t,
                                   const struct wanted *w)
{
    bool is_shared = !rewrite_can_move(d, t);
    bool is_colocated =
        w->colocate != NULL || t->colocate_with != 0 || (is_shared && w->sharding != t->sharding);
    if (is_colocated || (t->sharding == SHERD__V1__SHARDING__SHARDING_REFERENCE) !=
                            (w->sharding == SHERD__V1__SHARDING__SHARDING_REFERENCE)) {
        return status_hint(
            status_new(UNSUPPORTED,
                       "changing the sharding to or from that of a %s table is not supported",
                       is_colocated ? "co-located" : "reference"),
            t->colocate_with != 0
                ? "It follows when the table that it is placed with gets another number of shards."
                : "Create a new table and copy the rows.");
    }
    TRY(is_shared ? version_need(meta_version(d->router->meta), FEATURE_RESHARD) : NULL);
    return !is_shared || move_is_possible(d, t)
               ? NULL
               : status_hint(
                     status_new(UNSUPPORTED,
                                "co-located tables cannot be resharded together with other work"),
                     "Use an ALTER TABLE with this one command, outside of a transaction block.");
}

struct status *sharding_plan(struct ddl *d, Sherd__V1__TableDesc *t, size_t n,
                             PgQuery__Node *const *options, bool is_reset, bool *out_is_dry)
{
    const Sherd__V1__TableDesc old = *t;
    struct wanted w = {.sharding = t->sharding};
    struct datum is_dry = datum_int(0);
    for (size_t i = 0; i < n; i++) {
        const PgQuery__DefElem *e = options[i]->def_elem;
        if (strcmp(e->defname, "dry_run") == 0) {
            TRY(type_input(d->a, d->x->env.io, TYPE_BOOL, -1, slice_str(option_text(d, e)),
                           &is_dry));
        } else if (!is_reset) {
            TRY(take_option(d, e, &w));
        } else if (strcmp(e->defname, "sharding") == 0) {
            w.sharding = SHERD__V1__SHARDING__SHARDING_RANGE;
        } else if (strcmp(e->defname, "shards") == 0) {
            t->hash_buckets = 0;
        }
    }
    *out_is_dry = is_dry.i != 0;
    TRY(check_change(d, &old, &w));
    return take_sharding(t, &w);
}

struct status *sharding_alter(struct ddl *d, const Sherd__V1__TableDesc *old,
                              Sherd__V1__TableDesc *t, size_t n, PgQuery__Node *const *options,
                              bool is_reset)
{
    bool is_dry = false;
    TRY(sharding_plan(d, t, n, options, is_reset, &is_dry));
    if (is_dry) {
        return move_dry_run(d, old, t);
    }
    if (t->hash_buckets == old->hash_buckets) {
        return commit_table(d, t);
    }
    return move_is_possible(d, old)
               ? move_table(d, old, t)
               : rewrite_table(d, old, t, NULL, 0);
}

/* Equal values have equal key bytes, and so the same bucket. */
static bool same_key_bytes(type_oid x, type_oid y)
{
    bool x_text = x == TYPE_TEXT || x == TYPE_VARCHAR, y_text = y == TYPE_TEXT || y == TYPE_VARCHAR;
    return x == y || (type_is_integer(x) && type_is_integer(y)) || (x_text && y_text);
}

/* Bucket by bucket one shard? What was cut by size before cannot be put together again. */
static struct status *check_whole(struct ddl *d, const Sherd__V1__TableDesc *near)
{
    int n;
    const struct key_span *buckets = index_spans(d->a, near, near->indexes[0], &n);
    for (int i = 0; i < n; i++) {
        struct slice start = buckets[i].start;
        const struct shard_info *s = shard_map_find(router_meta(d->router), start);
        if (s != NULL && s->end.len > start.len &&
            memcmp(s->end.data, start.data, start.len) == 0) {
            return status_hint(
                status_sql(INVALID, "55000", "buckets of table \"%s\" have been split by size",
                           near->name),
                "Co-locate tables while they are small: a bucket that several tables share is not "
                "split.");
        }
    }
    return NULL;
}

/* pg_dump creates all tables without their keys, and adds those after the rows. */
static struct status *colocate_later(struct ddl *d, Sherd__V1__TableDesc *t,
                                     const Sherd__V1__TableDesc *near)
{
    if (!t->hidden_primary_key) {
        return status_hint(status_new(UNSUPPORTED, "table \"%s\" has no primary key", near->name),
                           "Others can be co-located with a table that has one.");
    }
    t->sharding = SHERD__V1__SHARDING__SHARDING_HASH;
    t->hash_buckets = near->hash_buckets;
    if (!version_has(meta_version(d->router->meta), FEATURE_BOUND_DEFINITIONS)) {
        ddl_notice(d, "table \"%s\" is not co-located: the upgrade of the cluster is not finished",
                   t->name);
        return NULL;
    }
    ddl_notice(d, "table \"%s\" will be co-located with table \"%s\" once both have a primary key",
               t->name, near->name);
    t->colocate_later_id = near->id;
    return NULL;
}

struct status *sharding_colocate(struct ddl *d, Sherd__V1__TableDesc *t,
                                 const Sherd__V1__TableDesc *near)
{
    if (near == NULL) {
        return NULL;
    }
    if (near->hidden_primary_key) {
        return colocate_later(d, t, near);
    }
    const Sherd__V1__IndexDesc *key = t->indexes[0], *theirs = near->indexes[0];
    bool fits = !t->hidden_primary_key && key->n_columns >= theirs->n_columns;
    for (size_t i = 0; fits && i < theirs->n_columns; i++) {
        fits = same_key_bytes(t->columns[key->columns[i]->ordinal]->type,
                              near->columns[theirs->columns[i]->ordinal]->type) &&
               strcmp(key->columns[i]->locale, theirs->columns[i]->locale) == 0;
    }
    if (!fits) {
        struct buf b = {0};
        for (size_t i = 0; i < theirs->n_columns; i++) {
            const Sherd__V1__ColumnDesc *c = near->columns[theirs->columns[i]->ordinal];
            buf_printf(&b, "%s%s", i > 0 ? ", " : "",
                       type_shown(d->a, d->x->env.io, c->type, c->typmod));
        }
        struct status *st = status_hint(
            status_sql(INVALID, "42P16", "table \"%s\" cannot be co-located with table \"%s\"",
                       t->name, near->name),
            "Its PRIMARY KEY must begin with columns of the types (%.*s): the key of \"%s\".",
            (int)b.len, (const char *)b.data, near->name);
        buf_deinit(&b);
        return st;
    }
    TRY(check_whole(d, near));
    t->sharding = SHERD__V1__SHARDING__SHARDING_HASH;
    t->hash_buckets = near->hash_buckets;
    t->hash_columns = (uint32_t)theirs->n_columns;
    t->colocate_with = near->id;
    t->colocate_index = theirs->index_id != PRIMARY_INDEX_ID ? theirs->index_id : 0;
    return ddl_touch(d, near);
}

/* ---- co-location that waits for primary keys ---- */

struct waiting_search {
    struct arena *a;
    const Sherd__V1__TableDesc *table;
    struct table_set found;
};

static bool see_waiting(void *ctx, const Sherd__V1__TableDesc *t)
{
    struct waiting_search *s = ctx;
    if (t->colocate_later_id != 0 &&
        (t->id == s->table->id || t->colocate_later_id == s->table->id)) {
        table_set_add(&s->found, s->a, t);
    }
    return true;
}

/* t itself if it waits, or the tables that wait for t. */
static struct table_set waiting_tables(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    struct waiting_search s = {.a = d->a, .table = t};
    if (t->sharding == SHERD__V1__SHARDING__SHARDING_HASH) {
        each_table_mentioning(d->catalog, t->id, false, see_waiting, &s);
    }
    return s.found;
}

bool sharding_waits_for_key(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    return waiting_tables(d, t).count > 0;
}

/* If the table does not fit any more, it keeps its key and stays where it is. */
static struct status *colocate_now(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    const Sherd__V1__TableDesc *near = catalog_table_by_id(d->catalog, t->colocate_later_id);
    Sherd__V1__TableDesc *fresh;
    if (t->hidden_primary_key || (near != NULL && near->hidden_primary_key)) {
        return NULL;
    }
    TRY(copy_table(d, t, &fresh));
    fresh->colocate_later_id = 0;
    struct status *st =
        near != NULL && near->sharding == SHERD__V1__SHARDING__SHARDING_HASH
            ? sharding_colocate(d, fresh, near)
            : status_new(INVALID, "the other table is gone or is no longer sharded by hash");
    if (!status_is(st, STATUS_INVALID)) {
        TRY(st);
        return rewrite_table(d, t, fresh, NULL, 0);
    }
    env_notice(
        &d->x->env,
        status_sql(INVALID, "01000", "table \"%s\" is not co-located: %s", t->name, st->message),
        "WARNING");
    status_free(st);
    return commit_table(d, fresh);
}

struct status *sharding_add_key(struct ddl *d, const Sherd__V1__TableDesc *t,
                                Sherd__V1__IndexDesc *pk)
{
    /* With this lock, the later of two transactions that add the two keys sees the earlier one. */
    if (catalog_table_by_id(d->catalog, t->colocate_later_id) != NULL) {
        ddl_compare(d, key_id4(d, "table/", t->colocate_later_id));
    }
    bool waits = sharding_waits_for_key(d, t);
    TRY(rekey(d, t, pk));
    struct table_set waiting = waits ? waiting_tables(d, t) : (struct table_set){0};
    for (int i = 0; i < waiting.count; i++) {
        TRY(colocate_now(d, table_now(d, waiting.tables[i]->id)));
    }
    return NULL;
}

/* ---- tables that are co-located with one ---- */

struct find_dependent {
    uint32_t id;
    bool (*is_gone)(const void *ctx, uint32_t table_id);
    const void *ctx;
    const Sherd__V1__TableDesc *found;
};

static bool see_dependent(void *ctx, const Sherd__V1__TableDesc *t)
{
    struct find_dependent *x = ctx;
    if (t->colocate_with == x->id && !x->is_gone(x->ctx, t->id)) {
        x->found = t;
    }
    return x->found == NULL;
}

const Sherd__V1__TableDesc *sharding_dependent(struct ddl *d, const Sherd__V1__TableDesc *t,
                                               bool (*is_gone)(const void *ctx, uint32_t table_id),
                                               const void *ctx)
{
    struct find_dependent x = {.id = t->id, .is_gone = is_gone, .ctx = ctx};
    if (t->sharding == SHERD__V1__SHARDING__SHARDING_HASH && t->colocate_with == 0) {
        each_table_mentioning(d->catalog, t->id, false, see_dependent, &x);
    }
    return x.found;
}

/* ---- borders ---- */

void sharding_request(struct ddl *d, const Sherd__V1__TableDesc *t, uint64_t job_id)
{
    bool is_reference = t->sharding == SHERD__V1__SHARDING__SHARDING_REFERENCE;
    bool has_buckets = t->sharding == SHERD__V1__SHARDING__SHARDING_HASH && t->hash_buckets > 1 &&
                       t->colocate_with == 0;
    if (!is_reference && !has_buckets) {
        return;
    }
    Sherd__V1__JobDesc *j = ARENA_NEW(d->a, Sherd__V1__JobDesc);
    sherd__v1__job_desc__init(j);
    j->id = job_id;
    j->kind = is_reference ? SHERD__V1__JOB_KIND__JOB_REFERENCE : SHERD__V1__JOB_KIND__JOB_PRESPLIT;
    j->table_id = t->id;
    j->buckets = t->hash_buckets;
    j->index_id = t->indexes[0]->index_id;
    ddl_put(d, key_id8(d, "job/", job_id), j);
}
