/* The composite types of an extension. Only tablefunc has any. They are ordinary descriptors in the
 * extension's schema, which are created, moved and dropped with it and known by their names. */
#ifndef ROUTER_CATALOG_EXTENSION_ROW_TYPES_H
#define ROUTER_CATALOG_EXTENSION_ROW_TYPES_H

#include "catalog/extension.h"

enum { EXTENSION_ROW_TYPES_MAX = 3 };

/* The i-th type has a row name and i + 2 categories. */
static inline const char *extension_row_type_name(int i)
{
    static const char *const names[EXTENSION_ROW_TYPES_MAX] = {
        "tablefunc_crosstab_2", "tablefunc_crosstab_3", "tablefunc_crosstab_4"};
    return names[i];
}

/* NULL if the extension is not created, or has no such type. */
static inline const Sherd__V1__TypeDesc *extension_row_type(const struct plan_env *env,
                                                            enum extension e, int i)
{
    const Sherd__V1__ExtensionDesc *x = e == EXTENSION_TABLEFUNC ? extension_desc(env, e) : NULL;
    return x != NULL
               ? catalog_type(env->catalog, x->schema_id, slice_str(extension_row_type_name(i)))
               : NULL;
}

#endif
