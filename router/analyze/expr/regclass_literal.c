/* See regclass_literal.h. */
#include "regclass_literal.h"

#include "analyze/rights.h"
#include "catalog/catalog_names.h"
#include "catalog/names.h"

struct status *regclass_literal(struct analyzer *z, const struct expr *e, struct expr **out)
{
    struct slice text = datum_slice(&e->value);
    bool digits = text.len > 0 && text.len < 11;
    uint64_t oid = 0;
    for (size_t i = 0; i < text.len; i++) {
        digits &= text.data[i] >= '0' && text.data[i] <= '9';
        oid = digits ? oid * 10 + (text.data[i] - '0') : 0;
    }
    if (!digits && !slice_eq(text, slice_str("-"))) {
        const char *schema, *name;
        struct relation r;
        looks_up(z);
        TRY(at(z, name_split(z->a, text, &schema, &name), e->location));
        bool is_relation = relation_by_name(z->env, schema, name, &r);
        oid = is_relation ? relation_oid(&r) : class_oid_named(z->env, schema, name);
        if (oid == 0) {
            TRY(at(z, schema_must_exist(z->env, schema), e->location));
            return at(z,
                      status_sql(INVALID, "42P01", "relation \"%s%s%s\" does not exist",
                                 schema != NULL ? schema : "", schema != NULL ? "." : "", name),
                      e->location);
        }
        const Sherd__V1__TypeDesc *type =
            is_relation ? NULL : catalog_type_by_id(z->env->catalog, (uint32_t)oid);
        if (schema != NULL && (!is_relation || r.system == NULL)) {
            TRY(at(z, rights_of_name(z, is_relation ? relation_schema(&r) : type->schema_id),
                   e->location));
        }
        if (!is_relation) {
            query_types(z->q, type);
        }
    }
    query_names(z->q, (uint32_t)oid);
    *out = expr_const(z->a, TYPE_REGCLASS, datum_int((int64_t)oid));
    (*out)->typmod = -1;
    (*out)->location = e->location;
    return NULL;
}
