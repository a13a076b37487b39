/* Makes a package of the control files and scripts of an extension. */
#include "package.h"

#include "api/compress.h"
#include "base/files/extension_file.h"
#include "base/turn.h"
#include "router/encoding.h"

#include <ctype.h>
#include <stdlib.h>

enum { NAME_BYTES_MAX = 63, PACKAGE_MB_MAX = 4 };

struct package_reader {
    struct arena *a;
    const struct package_file *files;
    int n;
    Sherd__V1__ExtensionPackage *package;
    const char *encoding;   /* of the primary control file */
    const char **encodings; /* by version */
};

struct slice package_key(struct ddl *d, const char *name)
{
    return slice_str(arena_printf(d->a, META_PREFIX_PACKAGE "%s", name));
}

struct status *package_check_name(const char *noun, const char *name)
{
    size_t len = strlen(name);
    if (len > 0 && len <= NAME_BYTES_MAX && name[0] != '-' && name[len - 1] != '-' &&
        strstr(name, "--") == NULL && strpbrk(name, "/\\") == NULL) {
        return NULL;
    }
    return status_detail(status_sql(INVALID, "22023", "invalid %s name: \"%s\"", noun, name),
                         "It must have 1 to %d bytes, must not contain \"--\" or a directory "
                         "separator, and must not begin or end with \"-\".",
                         NAME_BYTES_MAX);
}

/* Appends the text in UTF-8. `line` is the number of its first line in the file. */
static struct status *decode(const char *encoding, const char *file, int line, struct slice text,
                             struct buf *out)
{
    struct encoding *e = encoding_open(encoding);
    struct status *st = NULL;
    for (size_t at = 0; st == NULL && at < text.len; line += st == NULL) {
        const uint8_t *end = memchr(text.data + at, '\n', text.len - at);
        struct slice piece = slice_make(
            text.data + at, (end != NULL ? (size_t)(end - text.data) + 1 : text.len) - at);
        st = e == NULL ? type_check_text(piece) : NULL;
        st = st == NULL ? encoding_read(e, piece, NULL, out) : st;
        at += piece.len;
    }
    encoding_close(e);
    if (st == NULL) {
        return NULL;
    }
    return status_hint(status_wrap(st, "file \"%s\" line %d", file, line),
                       "Save the file as UTF-8, or name its encoding in the control file, as in "
                       "encoding = 'WIN1252'.");
}

/* ---- control files ---- */

static struct status *read_flag(struct arena *a, const char *name, const char *value,
                                protobuf_c_boolean *out)
{
    struct datum flag;
    if (status_consume(type_input(a, NULL, TYPE_BOOL, -1, slice_str(value), &flag))) {
        return status_sql(INVALID, "22023", "parameter \"%s\" requires a Boolean value", name);
    }
    *out = flag.i != 0;
    return NULL;
}

static struct status *read_names(struct arena *a, const char *name, const char *at, char ***out,
                                 size_t *out_n)
{
    *out_n = 0;
    *out = ARENA_ARRAY(a, char *, SEARCH_PATH_MAX);
    for (at += strspn(at, " \t"); *at != '\0'; at += strspn(at, " \t,")) {
        bool is_quoted = *at == '"';
        size_t len = strcspn(at + is_quoted, is_quoted ? "\"" : " \t,");
        char *item = arena_strndup(a, at + is_quoted, len);
        at += len + is_quoted;
        /* The script's search path also has the extension's own schema and pg_temp. */
        if (len == 0 || (is_quoted && *at++ != '"') || *out_n == SEARCH_PATH_MAX - 2) {
            return status_sql(INVALID, "22023",
                              "parameter \"%s\" must be a list of at most %d extension names", name,
                              SEARCH_PATH_MAX - 2);
        }
        for (size_t i = 0; !is_quoted && i < len; i++) {
            item[i] = (char)tolower((unsigned char)item[i]);
        }
        (*out)[(*out_n)++] = item;
    }
    return NULL;
}

static struct status *set_parameter(struct package_reader *r, Sherd__V1__ExtensionControl *c,
                                    const char *name, char *value)
{
    bool is_version = strcmp(name, "default_version") == 0;
    if (is_version || strcmp(name, "directory") == 0) { /* The client has followed the directory. */
        if (c != r->package->control) {
            return status_sql(
                INVALID, "42601",
                "parameter \"%s\" cannot be set in a secondary extension control file", name);
        }
        c->version = is_version ? value : c->version;
    } else if (strcmp(name, "comment") == 0) {
        c->comment = value;
    } else if (strcmp(name, "schema") == 0) {
        c->schema = value;
    } else if (strcmp(name, "module_pathname") == 0) {
        c->module_pathname = value;
    } else if (strcmp(name, "relocatable") == 0) {
        return read_flag(r->a, name, value, &c->relocatable);
    } else if (strcmp(name, "superuser") == 0) {
        return read_flag(r->a, name, value, &c->superuser);
    } else if (strcmp(name, "trusted") == 0) {
        return read_flag(r->a, name, value, &c->trusted);
    } else if (strcmp(name, "requires") == 0) {
        return read_names(r->a, name, value, &c->required, &c->n_required);
    } else if (strcmp(name, "no_relocate") == 0) {
        return read_names(r->a, name, value, &c->no_relocate, &c->n_no_relocate);
    } else if (strcmp(name, "encoding") != 0) {
        return status_sql(INVALID, "42601", "unrecognized parameter \"%s\"", name);
    }
    return NULL;
}

static struct status *read_control(struct package_reader *r, const struct package_file *file,
                                   Sherd__V1__ExtensionControl *c, const char **io_encoding)
{
    struct control_file entries;
    TRY(control_file_parse(r->a, file->name, file->bytes, &entries));
    *io_encoding = encoding_name(control_file_value(&entries, "encoding", *io_encoding));
    if (*io_encoding == NULL) {
        return status_sql(NOT_FOUND, "42704", "file \"%s\" names an unknown encoding", file->name);
    }
    for (int i = 0; i < entries.n; i++) {
        SCOPED_BUF(text);
        const struct control_entry *e = &entries.v[i];
        bool is_utf8 = entries.is_utf8 || !status_consume(type_check_text(slice_str(e->value)));
        TRY(decode("UTF8", file->name, e->line, slice_str(e->name), &text));
        buf_clear(&text);
        TRY(decode(is_utf8 ? "UTF8" : *io_encoding, file->name, e->line, slice_str(e->value),
                   &text));
        TRY(status_wrap(set_parameter(r, c, e->name, arena_strndup(r->a, text.data, text.len)),
                        "file \"%s\" line %d", file->name, e->line));
    }
    if (c->relocatable && c->schema[0] != '\0') {
        return status_sql(INVALID, "42601",
                          "file \"%s\": parameter \"schema\" cannot be specified when "
                          "\"relocatable\" is true",
                          file->name);
    }
    return NULL;
}

static int by_name(const void *x, const void *y)
{
    return strcmp(((const struct package_file *)x)->name, ((const struct package_file *)y)->name);
}

static const struct package_file *find_file(const struct package_reader *r, const char *name)
{
    return bsearch(&(struct package_file){.name = name}, r->files, (size_t)r->n, sizeof(*r->files),
                   by_name);
}

/* ---- scripts ---- */

static struct status *add_version(struct package_reader *r, char *name, int32_t *out)
{
    Sherd__V1__ExtensionPackage *p = r->package;
    TRY(package_check_name("extension version", name));
    *out = package_version(p, name);
    if (*out >= 0) {
        return NULL;
    }
    *out = (int32_t)p->n_versions++;
    Sherd__V1__ExtensionControl *c = p->versions[*out] =
        ARENA_NEW(r->a, Sherd__V1__ExtensionControl);
    *c = *p->control;
    c->version = name;
    r->encodings[*out] = r->encoding;
    const struct package_file *secondary =
        find_file(r, arena_printf(r->a, "%s--%s.control", p->name, name));
    return secondary != NULL ? read_control(r, secondary, c, &r->encodings[*out]) : NULL;
}

/* As in PostgreSQL, it ignores a file that is not NAME--TO.sql or NAME--FROM--TO.sql. */
static struct status *add_script(struct package_reader *r, const struct package_file *file,
                                 struct buf *text)
{
    Sherd__V1__ExtensionPackage *p = r->package;
    struct slice prefix = slice_str(arena_printf(r->a, "%s--", p->name));
    if (!slice_has_prefix(slice_str(file->name), prefix)) {
        return NULL;
    }
    char *version = arena_strdup(r->a, file->name + prefix.len);
    char *suffix = strrchr(version, '.');
    char *dashes = strstr(version, "--");
    if (suffix == NULL || strcmp(suffix, ".sql") != 0 ||
        (dashes != NULL && strstr(dashes + 2, "--") != NULL)) {
        return NULL;
    }
    Sherd__V1__ExtensionScript *s = ARENA_NEW(r->a, Sherd__V1__ExtensionScript);
    sherd__v1__extension_script__init(s);
    s->source = -1;
    *suffix = '\0';
    if (dashes != NULL) {
        *dashes = '\0';
        TRY(add_version(r, version, &s->source));
        version = dashes + 2;
    }
    TRY(add_version(r, version, &s->target));

    struct slice bytes = file->bytes;
    bool is_utf8 = false;
    TRY(extension_file_text(file->name, &bytes, &is_utf8));
    s->start = (uint32_t)text->len;
    TRY(decode(is_utf8 ? "UTF8" : r->encodings[s->target], file->name, 1, bytes, text));
    s->length = (uint32_t)text->len - s->start;
    p->scripts[p->n_scripts++] = s;
    return extension_files_check(p->n_scripts, text->len);
}

/* The scripts of other versions may be too old to parse, and are checked only when they run. */
static struct status *check_default_version(struct ddl *d, const Sherd__V1__ExtensionPackage *p)
{
    const char *version = p->control->version;
    struct script_path path = package_path(p, d->a, -1, package_version(p, version));
    if (p->n_scripts == 0 || (path.n == 0 && version[0] != '\0')) {
        return status_hint(
            status_sql(
                INVALID, "22023",
                "extension \"%s\" has no installation script nor update path for version \"%s\"",
                p->name, version),
            "Put %s--%s.sql beside the control file. In a source tree, run make first.", p->name,
            version[0] != '\0' ? version : "VERSION");
    }
    for (int i = 0; i < path.n; i++) {
        TRY(script_check(d, p, path.v[i]));
    }
    return NULL;
}

struct status *package_read(struct ddl *d, const char *name, struct package_file *files, int n,
                            Sherd__V1__ExtensionPackage *out)
{
    SCOPED_BUF(text);
    SCOPED_BUF(compressed);
    struct package_reader r = {d->a, files,  n,
                               out,  "UTF8", ARENA_ARRAY(d->a, const char *, 2 * n + 1)};
    TRY(package_check_name("extension", name));
    qsort(files, (size_t)n, sizeof(*files), by_name);
    const struct package_file *primary = find_file(&r, arena_printf(d->a, "%s.control", name));
    if (primary == NULL) {
        return status_sql(INVALID, "22023", "file \"%s.control\" is missing", name);
    }
    sherd__v1__extension_package__init(out);
    out->name = arena_strdup(d->a, name);
    out->versions = ARENA_ARRAY(d->a, Sherd__V1__ExtensionControl *, 2 * n);
    out->scripts = ARENA_ARRAY(d->a, Sherd__V1__ExtensionScript *, n);
    out->control = ARENA_NEW(d->a, Sherd__V1__ExtensionControl);
    sherd__v1__extension_control__init(out->control);
    out->control->superuser = true;
    TRY(read_control(&r, primary, out->control, &r.encoding));
    for (int i = 0; i < n; i++) {
        if (i > 0 && by_name(&files[i - 1], &files[i]) == 0) {
            return status_sql(INVALID, "22023", "file \"%s\" is given twice", files[i].name);
        }
        TRY(add_script(&r, &files[i], &text));
        TRY(turn_share(d->f));
    }
    TRY(compress_bytes(buf_slice(&text), &compressed));
    out->text = pb_bytes(arena_copy(d->a, buf_slice(&compressed)));
    if (pb_packed_size(&out->base) > (size_t)PACKAGE_MB_MAX << 20) {
        return status_hint(status_sql(LIMIT, "54000",
                                      "extension \"%s\" takes more than %d MB when compressed",
                                      name, PACKAGE_MB_MAX),
                           "Leave out the scripts of old versions, and load large data with COPY.");
    }
    return check_default_version(d, out);
}
