/* See stale.h. */
#include "stale.h"

#include "analyze/expr/old_rules.h"
#include "base/scoped.h"
#include "base/version.h"
#include "catalog/partition.h"
#include "metadata/rule_set.h"
#include "router/router.h"
#include "sql/collator.h"
#include "sql/datetime.h"
#include "sql/numeric/exact_math.h"
#include "sql/search.h"
#include "sql/spatial/index.h"
#include "sql/spatial/versions.h"
#include "uses.h"

#include <inttypes.h>

/* ---- versions ---- */

/* Every record begins with it, so that no record is empty. */
#define TEXT_RULES "text=0.11"
#define ZONE_PREFIX "zone "

static const char *const rule_names[RULE_COUNT] = {[RULE_ICU] = "icu",   [RULE_STEMMER] = "stemmer",
                                                   [RULE_MATH] = "math", [RULE_GEOS] = "geos",
                                                   [RULE_PROJ] = "proj", [RULE_ZONES] = "zones"};

static const char *version_now(const struct zone_set *zones, struct arena *a, enum rule rule)
{
    switch (rule) {
    case RULE_ICU:
        return arena_printf(a, "%u", collator_icu_major());
    case RULE_STEMMER:
        return stemmer_fingerprint();
    case RULE_MATH:
        return MATH_RULES_VERSION;
    case RULE_GEOS:
        return SPATIAL_GEOS_VERSION;
    case RULE_PROJ:
        return spatial_proj_version();
    default:
        return arena_printf(a, "%016" PRIx64, zone_set_digest(zones));
    }
}

static char *rule_entry(const struct zone_set *zones, struct arena *a, enum rule rule)
{
    return arena_printf(a, "%s=%s", rule_names[rule], version_now(zones, a, rule));
}

static char *zone_entry(const struct zone_set *zones, struct arena *a, const char *name)
{
    struct named_zone named;
    bool is_known = !status_consume(datetime_zone(zones, slice_str(name), &named));
    return arena_printf(a, ZONE_PREFIX "%s=%016" PRIx64, name,
                        is_known ? zone_digest(&named.zone) : 0);
}

/* A rule that this release does not know counts as changed. */
static bool entry_is_current(const struct zone_set *zones, const char *entry)
{
    const char *end = strchr(entry, '=');
    if (end == NULL || strcmp(entry, TEXT_RULES) == 0) {
        return end != NULL;
    }
    SCOPED_ARENA(a);
    const char *name = arena_strndup(a, entry, (size_t)(end - entry));
    if (strncmp(name, ZONE_PREFIX, strlen(ZONE_PREFIX)) == 0) {
        return strcmp(entry, zone_entry(zones, a, name + strlen(ZONE_PREFIX))) == 0;
    }
    for (enum rule rule = 0; rule < RULE_COUNT; rule++) {
        if (strcmp(name, rule_names[rule]) == 0) {
            return strcmp(entry, rule_entry(zones, a, rule)) == 0;
        }
    }
    return false;
}

static bool record_is_current(const struct catalog *c, struct ruled o)
{
    bool is = true;
    for (size_t i = 0; is && i < *o.count; i++) {
        is = entry_is_current(catalog_zones(c), (*o.rules)[i]);
    }
    return is;
}

/* ---- judging ---- */

static bool uses_unrecorded_rule(struct ruled o, struct rule_uses uses)
{
    if (o.kind == RULED_INDEX) { /* Its older fields tell of these, but not for routines. */
        bool knows_icu = o.index->icu_major != 0 || !uses.calls_routine;
        uses.rules &= ~((knows_icu ? RULE_BIT(RULE_ICU) : 0) |
                        (o.index->stemmer[0] != '\0' ? RULE_BIT(RULE_STEMMER) : 0));
    }
    return uses.rules != 0 || uses.zones.n > 0;
}

static bool has_expression(const Sherd__V1__TableDesc *t, struct ruled o)
{
    bool has = o.kind == RULED_CHECK || o.kind == RULED_COLUMN ||
               (o.kind == RULED_INDEX && o.index->where_sql[0] != '\0');
    for (size_t i = 0; o.kind == RULED_INDEX && i < o.index->n_columns; i++) {
        has |= t->columns[o.index->columns[i]->ordinal]->is_virtual;
    }
    for (size_t i = 0; o.kind == RULED_PARTITION_KEY && i < t->partition_key->n_columns; i++) {
        const Sherd__V1__PartitionColumn *key = t->partition_key->columns[i];
        has |= key->attnum == 0 || key->locale[0] != '\0' || collator_orders(key->type);
    }
    return has;
}

static bool has_old_text_rules(struct fiber *f, const struct plan_env *env,
                               const Sherd__V1__TableDesc *t, struct ruled o)
{
    switch (o.kind) {
    case RULED_COLUMN:
        return generated_has_old_rules(f, env, t, o.column, catalog_rule_set(env->catalog) != NULL);
    case RULED_INDEX:
        return index_has_old_rules(f, env, t, o.index);
    case RULED_PARTITION_KEY:
        return partition_key_has_old_rules(f, env, t);
    default:
        return false;
    }
}

/* The releases before the rule set had other versions of GEOS. Only an index tells which one it was built with. */
static bool has_other_geos(const struct catalog *c, const Sherd__V1__TableDesc *t, struct ruled o)
{
    bool may;
    if (o.kind == RULED_INDEX && o.index->spatial_libraries[0] != '\0') {
        may = strcmp(o.index->spatial_libraries, SPATIAL_LIBRARIES) != 0;
    } else {
        may = c != NULL && catalog_rule_set(c) == NULL && o.kind != RULED_CHECK &&
              has_expression(t, o);
    }
    if (!may || c == NULL) {
        return may;
    }
    SCOPED_ARENA(a);
    return (rule_uses_of(c, catalog_zones(c), a, t, o).rules & RULE_BIT(RULE_GEOS)) != 0;
}

bool ruled_is_old_primary_key(const struct catalog *c, const Sherd__V1__TableDesc *t,
                              struct ruled o)
{
    bool is = false;
    for (size_t i = 0; o.kind == RULED_INDEX && o.index->primary && i < o.index->n_columns; i++) {
        is |= key_ignores_fields(c, t, o.index->columns[i]);
    }
    return is;
}

bool ruled_is_stale(struct fiber *f, const struct plan_env *env, const Sherd__V1__TableDesc *t,
                    struct ruled o)
{
    const struct catalog *c = env->catalog;
    if (ruled_is_marked(o) || has_other_geos(c, t, o) ||
        (o.kind == RULED_INDEX && status_consume(index_keys_check(o.index)))) {
        return true;
    }
    if (c == NULL || (o.kind == RULED_INDEX && table_is_partitioned(t))) { /* It has no entries. */
        return false;
    }
    if (*o.count > 0) {
        return !record_is_current(c, o);
    }
    if (has_old_text_rules(f, env, t, o)) {
        return true;
    }
    if (!has_expression(t, o) || catalog_rule_set(c) == NULL) {
        return false;
    }
    SCOPED_ARENA(a);
    return uses_unrecorded_rule(o, rule_uses_of(c, catalog_zones(c), a, t, o));
}

/* ---- recording ---- */

static void write_record(const struct zone_set *zones, struct arena *a, struct ruled o,
                         struct rule_uses uses)
{
    *o.count = 0;
    if (!uses.has_text && uses.rules == 0) {
        return;
    }
    char **entries = *o.rules = ARENA_ARRAY(a, char *, 1 + RULE_COUNT + uses.zones.n);
    entries[(*o.count)++] = arena_strdup(a, TEXT_RULES);
    for (enum rule rule = 0; rule < RULE_COUNT; rule++) {
        if ((uses.rules & RULE_BIT(rule)) != 0) {
            entries[(*o.count)++] = rule_entry(zones, a, rule);
        }
    }
    for (int i = 0; i < uses.zones.n; i++) {
        entries[(*o.count)++] = zone_entry(zones, a, uses.zones.v[i]);
    }
}

void ruled_record(const struct catalog *c, struct arena *a, const Sherd__V1__TableDesc *t,
                  struct ruled o)
{
    *o.count = 0;
    for (size_t i = 0; o.kind == RULED_INDEX && i < o.index->n_columns; i++) {
        if (o.index->columns[i]->locale[0] != '\0' && o.index->icu_major == 0) {
            o.index->icu_major = collator_icu_major(); /* The keys of CREATE TABLE lack it. */
        }
    }
    if (catalog_rule_set(c) != NULL && has_expression(t, o)) {
        struct rule_uses uses = rule_uses_of(c, catalog_zones(c), a, t, o);
        uses.has_text |= o.kind == RULED_COLUMN; /* Its domain may get a constraint later. */
        write_record(catalog_zones(c), a, o, uses);
    }
}

bool ruled_has_new_uses(const struct catalog *c, const Sherd__V1__TableDesc *t, struct ruled o)
{
    if (*o.count == 0 || (o.kind != RULED_COLUMN && o.kind != RULED_CHECK)) {
        return false;
    }
    SCOPED_ARENA(a);
    size_t count = 0;
    char **entries = NULL;
    struct ruled now = o;
    now.count = &count;
    now.rules = &entries;
    ruled_record(c, a, t, now);
    bool has = false;
    for (size_t i = 0; i < count; i++) {
        bool is_recorded = false;
        for (size_t k = 0; k < *o.count; k++) {
            is_recorded |= strcmp(entries[i], (*o.rules)[k]) == 0;
        }
        has |= !is_recorded;
    }
    return has;
}

static bool has_index_id(const Sherd__V1__TableDesc *t, uint32_t index_id)
{
    bool has = false;
    for (size_t i = 0; t != NULL && i < t->n_indexes; i++) {
        has |= t->indexes[i]->index_id == index_id;
    }
    return has;
}

static bool has_other_text(struct ruled o, struct ruled was)
{
    return (o.kind == RULED_COLUMN &&
            (strcmp(o.column->generated_sql, was.column->generated_sql) != 0 ||
             o.column->domain != was.column->domain)) ||
           (o.kind == RULED_CHECK && strcmp(o.check->check_sql, was.check->check_sql) != 0);
}

/* Entries under a new index id are computed anew. A new text may only be a renamed column, which mends nothing. */
void rules_record_new(const struct catalog *c, struct arena *a, Sherd__V1__TableDesc *t)
{
    const Sherd__V1__TableDesc *old = catalog_table_by_id(c, t->id);
    struct ruled o, was;
    for (size_t at = 0; catalog_rule_set(c) != NULL && ruled_next(t, &at, &o);) {
        bool is_new = o.kind == RULED_INDEX
                          ? !has_index_id(old, o.index->index_id)
                          : !ruled_find(old, o.kind, o.id, &was) ||
                                (*was.count > 0 && (has_other_text(o, was) ||
                                                    !has_index_id(old, t->indexes[0]->index_id)));
        is_new = is_new && (o.kind == RULED_INDEX || record_is_current(c, o));
        if (is_new) {
            ruled_record(c, a, t, o);
        }
    }
}

static bool may_have_old_text_rules(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix)
{
    bool may = ix->where_sql[0] != '\0' && !(ix->unicode_text && ix->compares_by_operator);
    for (size_t i = 0; i < ix->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[ix->columns[i]->ordinal];
        may |= c->is_virtual && !(c->unicode_text && c->compares_by_operator);
    }
    return may;
}

/* What has no record is judged by ruled_is_stale() afterwards. But a constraint could fail the restore. */
void rules_take_restored(const struct catalog *c, struct arena *a, Sherd__V1__TableDesc *t,
                         bool fills_indexes)
{
    struct ruled o;
    for (size_t at = 0; ruled_next(t, &at, &o);) {
        if (catalog_rule_set(c) == NULL) {
            *o.count = 0;
            continue;
        }
        bool is_filled = fills_indexes && o.kind == RULED_INDEX && !o.index->primary;
        bool is_stale = !record_is_current(c, o) ||
                        (o.kind == RULED_INDEX && status_consume(index_keys_check(o.index)));
        struct rule_uses uses = {0};
        if (is_filled && (is_stale || *o.count == 0)) {
            uses = rule_uses_of(NULL, catalog_zones(c), a, t, o);
            is_stale |= uses_unrecorded_rule(o, uses) || may_have_old_text_rules(t, o.index);
        }
        if (is_stale && is_filled && !index_is_constraining(o.index) && ruled_problem(o) == NULL) {
            write_record(catalog_zones(c), a, o, uses);
        } else if (is_stale) {
            ruled_mark(a, o, NULL);
        }
    }
}

/* ---- writes ---- */

#define PASSING_HINT "Try again when sherd status no longer lists it."

bool rules_error_passes(const struct status *st)
{
    return st != NULL && st->hint != NULL && strcmp(st->hint, PASSING_HINT) == 0;
}

static bool is_temporary(const struct catalog *c, const Sherd__V1__TableDesc *t)
{
    const Sherd__V1__SchemaDesc *schema = c != NULL ? catalog_schema_by_id(c, t->schema_id) : NULL;
    return schema != NULL && schema->temp_node != 0;
}

/* `o` belongs to t, which is the written table or one above it. */
static struct status *refusal(const struct plan_env *env, uint32_t written_id,
                              const Sherd__V1__TableDesc *t, struct ruled o)
{
    SCOPED_ARENA(a);
    const char *step = o.kind == RULED_INDEX ? "REINDEX it"
                       : o.kind == RULED_COLUMN
                           ? "Run ALTER TABLE ... ALTER COLUMN ... SET EXPRESSION"
                           : "Copy its rows into a new table";
    struct status *st =
        o.kind == RULED_INDEX && !ruled_is_marked(o) ? index_keys_check(o.index) : NULL;
    bool is_of_geos = has_other_geos(env->catalog, t, o);
    st = st != NULL ? st
                    : status_sql(INVALID, "55000", "%s was built %s", ruled_text(a, t, o),
                                 is_of_geos ? "with another version of GEOS" : "under other rules");
    if (ruled_problem(o) != NULL) {
        st = status_detail(st, "It cannot be rebuilt, because %s.", ruled_problem(o));
        return status_hint(st, "See sherd status.");
    }
    if (is_temporary(env->catalog, t)) {
        return status_hint(st, "%s.", step);
    }
    if (env->router == NULL ||
        !version_has(meta_version(router_meta(env->router)), FEATURE_RULE_SETS)) {
        return is_of_geos ? status_hint(st, "Write through a node of the earlier release, or "
                                            "upgrade all nodes and run sherd upgrade finish.")
                          : status_hint(st, "%s, or run sherd upgrade finish.", step);
    }
    if (env->lookups != NULL) {
        env->lookups->locked_table = written_id;
    }
    return status_hint(st, PASSING_HINT);
}

static bool is_in_constraint(const Sherd__V1__TableDesc *t, uint32_t ordinal)
{
    bool is = false;
    for (size_t i = 0; i < t->n_indexes; i++) {
        is |= index_is_constraining(t->indexes[i]) && index_reads_column(t, t->indexes[i], ordinal);
    }
    return is;
}

/* Before the rule set, the session that has made a temporary table has also computed its values. */
static bool is_left_to_session(const struct catalog *c, const Sherd__V1__TableDesc *t)
{
    return is_temporary(c, t) && catalog_rule_set(c) != NULL;
}

/* Whether an UPDATE leaves the index's key and predicate alone. It computes all generated columns anew. */
static bool keeps_key(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                      const bool *sets)
{
    bool keeps = sets != NULL;
    for (uint32_t i = 0; keeps && i < t->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[i];
        bool may_change = sets[i] || (c->generated_sql[0] != '\0' && !c->is_virtual && !c->dropped);
        keeps = !may_change || !index_reads_column(t, ix, i);
    }
    return keeps;
}

static bool keeps_all_keys(const Sherd__V1__TableDesc *t, const bool *sets)
{
    bool keeps = sets != NULL;
    for (size_t i = 1; keeps && i < t->n_indexes; i++) {
        keeps = !index_is_constraining(t->indexes[i]) || keeps_key(t, t->indexes[i], sets);
    }
    return keeps;
}

static bool index_is_at_risk(const struct plan_env *env, const Sherd__V1__TableDesc *t,
                             struct ruled o, enum rules_write write, const bool *sets)
{
    if (!ruled_is_marked(o)) {
        return true;
    }
    if (write == RULES_WRITE_RECOMPUTE) {
        return false;
    }
    if (o.index->primary) { /* No row can be found by its key. */
        return write != RULES_WRITE_DELETE || ruled_problem(o) == NULL ||
               !ruled_is_old_primary_key(env->catalog, t, o);
    }
    return index_is_constraining(o.index) && o.index->replaces_oid == 0 &&
           index_stand_in(t, o.index) == NULL && write != RULES_WRITE_DELETE &&
           !keeps_key(t, o.index, sets);
}

/* In a constraint, a new value would not meet its equal among the old ones. */
static bool column_is_at_risk(const struct plan_env *env, const Sherd__V1__TableDesc *t,
                              struct ruled o, enum rules_write write)
{
    if (ruled_is_marked(o)) {
        return write == RULES_WRITE_ANY && is_in_constraint(t, o.id);
    }
    bool may_mend = write == RULES_WRITE_DELETE && env->catalog != NULL &&
                    catalog_rule_set(env->catalog) == NULL;
    return is_left_to_session(env->catalog, t) || (!may_mend && is_in_constraint(t, o.id));
}

static bool is_in_the_way(struct fiber *f, const struct plan_env *env,
                          const Sherd__V1__TableDesc *t, struct ruled o, enum rules_write write,
                          const bool *sets)
{
    bool is_at_risk = false;
    if (o.kind == RULED_INDEX && !table_is_partitioned(t)) {
        is_at_risk = index_is_at_risk(env, t, o, write, sets);
    } else if (o.kind == RULED_COLUMN && o.column->generated_sql[0] != '\0') {
        is_at_risk = column_is_at_risk(env, t, o, write);
    }
    return is_at_risk && ruled_is_stale(f, env, t, o);
}

/* A unique key of a partitioned table holds only if equal rows lie in the same partition. */
static bool has_unique_key(const Sherd__V1__TableDesc *t)
{
    bool has = !t->hidden_primary_key;
    for (size_t i = 1; i < t->n_indexes; i++) {
        has |= index_is_constraining(t->indexes[i]);
    }
    return has;
}

static bool partition_key_is_in_the_way(struct fiber *f, const struct plan_env *env,
                                        const Sherd__V1__TableDesc *t, bool keeps_keys)
{
    struct ruled o = ruled_partition_key(t);
    return ruled_is_marked(o) ? has_unique_key(t) && !keeps_keys : ruled_is_stale(f, env, t, o);
}

struct status *rules_admit_write(struct fiber *f, const struct plan_env *env,
                                 const Sherd__V1__TableDesc *t, enum rules_write write,
                                 const bool *sets)
{
    struct ruled o;
    for (size_t at = 0; ruled_next(t, &at, &o);) {
        if (is_in_the_way(f, env, t, o, write, sets)) {
            return refusal(env, t->id, t, o);
        }
    }
    const Sherd__V1__TableDesc *above = t;
    while (write == RULES_WRITE_ANY && (above = partition_parent(env->catalog, above)) != NULL) {
        if (partition_key_is_in_the_way(f, env, above, keeps_all_keys(t, sets))) {
            return refusal(env, t->id, above, ruled_partition_key(above));
        }
    }
    return NULL;
}

struct status *rules_admit_insert(struct fiber *f, const struct plan_env *env,
                                  const Sherd__V1__TableDesc *t, struct ruled o)
{
    bool refuses = o.kind == RULED_PARTITION_KEY
                       ? partition_key_is_in_the_way(f, env, t, false)
                       : is_in_the_way(f, env, t, o, RULES_WRITE_ANY, NULL);
    return refuses ? refusal(env, t->id, t, o) : NULL;
}

struct status *rules_admit_read(struct fiber *f, const struct plan_env *env,
                                const Sherd__V1__TableDesc *t, uint32_t ordinal)
{
    struct ruled o;
    bool refuses = t->columns[ordinal]->generated_sql[0] != '\0' &&
                   is_left_to_session(env->catalog, t) &&
                   ruled_find(t, RULED_COLUMN, ordinal, &o) && ruled_is_stale(f, env, t, o);
    return refuses ? refusal(env, t->id, t, o) : NULL;
}

bool rules_hold_writers(struct fiber *f, struct router *r, uint32_t table_id)
{
    struct catalog *c = catalog_current(router_catalog(r));
    const Sherd__V1__TableDesc *t = catalog_table_by_id(c, table_id);
    struct plan_env env = env_of_system(r, c, t != NULL ? t->database_id : 0, EXEMPT_SERVER_WORK);
    struct status *st = t != NULL ? rules_admit_write(f, &env, t, RULES_WRITE_ANY, NULL) : NULL;
    bool holds = rules_error_passes(st);
    status_free(st);
    catalog_unref(c);
    return holds;
}
