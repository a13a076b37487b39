/* See search_path.h. */
#include "search_path.h"

#include "objects.h"

enum { NAME_BYTES = 64 };

static uint32_t schema_id(struct actor who, const char *name)
{
    const Sherd__V1__SchemaDesc *d = catalog_schema(who.catalog, who.database, slice_str(name));
    if (d != NULL) {
        return d->id;
    }
    if (strcmp(name, "pg_catalog") == 0) {
        return SCHEMA_OID_PG_CATALOG;
    }
    return strcmp(name, "information_schema") == 0 ? SCHEMA_OID_INFORMATION_SCHEMA : 0;
}

static void add_schema(struct search_path *path, uint32_t id)
{
    for (int i = 0; i < path->count; i++) {
        if (path->schemas[i] == id) {
            return;
        }
    }
    if (id != 0 && path->count < SEARCH_PATH_MAX) {
        path->schemas[path->count++] = id;
    }
}

/* The next name of a list, as an identifier means it. Returns what follows it; NULL: there is none. */
static const char *next_name(const char *p, char out[NAME_BYTES])
{
    size_t n = 0;
    p += strspn(p, " ,");
    if (*p == '\0') {
        return NULL;
    }
    for (bool is_quoted = false; *p != '\0' && (is_quoted || (*p != ',' && *p != ' ')); p++) {
        bool is_doubled = is_quoted && p[0] == '"' && p[1] == '"';
        p += is_doubled;
        if (*p == '"' && !is_doubled) {
            is_quoted = !is_quoted;
        } else if (n < NAME_BYTES - 1) {
            out[n++] = (char)(is_quoted || *p < 'A' || *p > 'Z' ? *p : *p - 'A' + 'a');
        }
    }
    out[n] = '\0';
    return p;
}

/* Temporary tables are looked for first, unless the path gives pg_temp a place. */
struct search_path search_path_resolve(struct actor who, const char *user, uint32_t temp_schema,
                                       const char *setting)
{
    uint32_t temp = temp_schema != 0 && catalog_schema_by_id(who.catalog, temp_schema) != NULL
                        ? temp_schema
                        : 0;
    struct search_path path = {0};
    char name[NAME_BYTES];
    bool names_temp = false;
    setting = setting != NULL ? setting : "public";
    for (const char *p = next_name(setting, name); p != NULL; p = next_name(p, name)) {
        names_temp |= strcmp(name, "pg_temp") == 0;
    }
    add_schema(&path, names_temp ? 0 : temp);
    for (const char *p = next_name(setting, name); p != NULL; p = next_name(p, name)) {
        if (strcmp(name, "pg_temp") == 0) {
            path.creates_temporary |= path.count == 0;
            add_schema(&path, temp);
            continue;
        }
        uint32_t id = schema_id(who, user != NULL && strcmp(name, "$user") == 0 ? user : name);
        if (user == NULL || !status_consume(acl_need_on(who, ACL_SCHEMA, id, RIGHT_USAGE))) {
            add_schema(&path, id);
        }
    }
    return path;
}
