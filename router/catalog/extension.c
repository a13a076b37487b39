/* Members of extensions by name. The catalog is asked only when nothing built in fits. */
#include "extension.h"

#include "analyze/analyze.h"

const Sherd__V1__ExtensionDesc *extension_desc(const struct plan_env *env, enum extension e)
{
    if (e == EXTENSION_NONE) {
        return NULL;
    }
    if (env->looked_up != NULL) {
        *env->looked_up = true;
    }
    return catalog_extension(env->catalog, env->database_id, extension_def(e)->name);
}

bool extension_is_in(const struct plan_env *env, enum extension e, const char *schema)
{
    const Sherd__V1__ExtensionDesc *x = extension_desc(env, e);
    bool is_plain = schema == NULL || schema[0] == '\0';
    if (x == NULL) {
        return false;
    }
    if (!is_plain && schema[0] == '#' && strcmp(schema + 1, x->name) == 0) {
        return true;
    }
    if (x->schema_id == 0) {
        return is_plain || strcmp(schema, "pg_catalog") == 0;
    }
    if (!is_plain) {
        const Sherd__V1__SchemaDesc *s =
            catalog_schema(env->catalog, env->database_id, slice_str(schema));
        return s != NULL && s->id == x->schema_id;
    }
    for (int i = 0; i < env->search_path_count; i++) {
        if (env->search_path[i] == x->schema_id) {
            return true;
        }
    }
    return false;
}

type_oid extension_type(const struct plan_env *env, const char *schema, const char *name)
{
    bool is_array = name[0] == '_';
    for (enum extension e = 1; e < EXTENSION_END; e++) {
        type_oid type = extension_def(e)->type;
        if (type != 0 && strcmp(type_find(type)->name, name + is_array) == 0 &&
            extension_is_in(env, e, schema)) {
            return is_array ? type_array(type) : type;
        }
    }
    return 0;
}

/* Those of the set that the schema leads to. */
static uint32_t reached(const struct plan_env *env, uint32_t set, const char *schema,
                        bool is_operator)
{
    uint32_t found = 0;
    for (enum extension e = 1; e < EXTENSION_END; e++) {
        if ((set & EXTENSION_BIT(e)) != 0 &&
            (is_operator && schema == NULL ? extension_is_created(env, e)
                                           : extension_is_in(env, e, schema))) {
            found |= EXTENSION_BIT(e);
        }
    }
    return found;
}

static bool is_system_schema(const char *schema)
{
    return schema == NULL || strcmp(schema, "pg_catalog") == 0 ||
           strcmp(schema, "information_schema") == 0;
}

enum extension extension_meant(const struct plan_env *env, const char *schema, const char *name,
                               bool is_operator)
{
    uint32_t set = extensions_offering(slice_str(name), is_operator);
    if ((set & EXTENSION_BIT(EXTENSION_NONE)) != 0 && is_system_schema(schema)) {
        return EXTENSION_NONE;
    }
    set = reached(env, set, schema, is_operator);
    return __builtin_popcount(set) == 1 ? (enum extension)__builtin_ctz(set) : EXTENSION_NONE;
}

void extension_needed(struct analyzer *z, uint32_t member)
{
    enum extension e = extension_of(member);
    if (e != EXTENSION_NONE) {
        z->q->extensions |= EXTENSION_BIT(e);
        z->q->extensions_database = z->env->database_id;
    }
}

struct status *extension_resolve(struct analyzer *z, const char *schema, struct slice name,
                                 const type_oid *args, int nargs, bool star,
                                 const struct func_def **out, type_oid *out_args,
                                 type_oid *out_result)
{
    uint32_t set = schema == NULL             ? extensions_of_types(args, nargs)
                   : is_system_schema(schema) ? EXTENSION_BIT(EXTENSION_NONE)
                                              : 0;
    struct status *st = func_resolve_in(set, name, args, nargs, star, out, out_args, out_result);
    uint32_t more =
        st != NULL ? reached(z->env, extensions_offering(name, false), schema, false) : 0;
    if (more != 0) {
        status_free(st);
        st = func_resolve_in(set | more, name, args, nargs, star, out, out_args, out_result);
    }
    TRY(st);
    extension_needed(z, (*out)->id);
    return NULL;
}

struct status *extension_resolve_op(struct analyzer *z, struct slice op, type_oid left,
                                    type_oid right, const struct func_def **out, type_oid *out_left,
                                    type_oid *out_right, type_oid *out_result)
{
    struct status *st = func_resolve_op(op, left, right, out, out_left, out_right, out_result);
    /* Between two literals an extension's operator of texts goes before one of other types. */
    bool is_open =
        st != NULL || (left == TYPE_UNKNOWN && right == TYPE_UNKNOWN && *out_left != TYPE_TEXT);
    uint32_t more = is_open ? reached(z->env, extensions_offering(op, true), NULL, true) : 0;
    if (more != 0) {
        status_free(st);
        st = func_resolve_op_in(EXTENSION_BIT(EXTENSION_NONE) | more, op, left, right, out,
                                out_left, out_right, out_result);
    }
    TRY(st);
    extension_needed(z, (*out)->id);
    return NULL;
}
