/* See directory_account.h. */
#include "directory_account.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "ddl/access/role_label.h"

#include <ctype.h>
#include <strings.h>

#define GROUPS_MAX 10000

void account_init(struct account *q, const struct outside_request *request, uint64_t deadline_ms)
{
    *q = (struct account){.rule = config_outside_ref(request->rule),
                          .user = request->user != NULL ? mem_strdup(request->user) : NULL,
                          .password =
                              mem_strndup((const char *)request->secret.data, request->secret.len),
                          .deadline_ms = deadline_ms};
    for (size_t i = 0; i < request->wanted_groups.count; i++) {
        buf_put_cstr(&q->wanted_groups, request->wanted_groups.v[i]);
    }
}

void account_deinit(struct account *q)
{
    explicit_bzero(q->password, strlen(q->password));
    mem_free(q->password);
    mem_free(q->user);
    mem_free(q->dn);
    buf_deinit(&q->wanted_groups);
    buf_deinit(&q->subject);
    buf_deinit(&q->aliases);
    buf_deinit(&q->groups);
    buf_deinit(&q->namesakes);
    config_outside_unref(q->rule);
}

/* Steps through a list of texts. Begin with NULL. */
static bool next_text(const struct buf *list, const char **io)
{
    const char *start = (const char *)list->data;
    *io = *io != NULL ? *io + strlen(*io) + 1 : start;
    return list->len > 0 && *io < start + list->len;
}

static size_t count_entries(const struct buf *found)
{
    size_t count = 0;
    for (struct directory_value v = {0}; directory_next(found, &v);) {
        count += v.attribute[0] == '\0';
    }
    return count;
}

/* RFC 4515, section 3. */
static void put_filter_value(struct buf *out, const char *value)
{
    for (const char *c = value; *c != '\0'; c++) {
        if (strchr("*()\\", *c) != NULL) {
            buf_printf(out, "\\%02x", (unsigned)*c);
        } else {
            buf_put_u8(out, (uint8_t)*c);
        }
    }
}

static const char *expand_filter(const char *pattern, const struct account *q, struct buf *out)
{
    while (*pattern != '\0') {
        if (strncmp(pattern, "$username", strlen("$username")) == 0) {
            put_filter_value(out, q->user);
            pattern += strlen("$username");
        } else if (q->dn != NULL && strncmp(pattern, "$dn", strlen("$dn")) == 0) {
            put_filter_value(out, q->dn);
            pattern += strlen("$dn");
        } else {
            buf_put_u8(out, (uint8_t)*pattern++);
        }
    }
    buf_put_u8(out, 0);
    return (const char *)out->data;
}

/* If this fails, the configuration is at fault and not the user. */
static struct status *bind_as_service(struct directory_link *link, const struct account *q)
{
    const struct config_outside *rule = q->rule;
    if (rule->bind_dn == NULL) {
        return NULL;
    }
    struct status *st = directory_link_bind(link, rule->bind_dn, rule->bind_password);
    if (st != NULL) {
        st->code = STATUS_UNAVAILABLE;
    }
    directory_link_set_deadline(link, q->deadline_ms);
    return status_wrap(st, "bind as bind_dn \"%s\"", rule->bind_dn);
}

/* ---- the user's entry ---- */

/* Active Directory's, 389 Directory Server's, and that of RFC 4530. The first that exists counts. */
static const char *const id_attributes[] = {"objectGUID", "nsUniqueId", "entryUUID"};

static bool is_id(const struct config_outside *rule, const char *attribute)
{
    bool is_usual = false;
    for (size_t i = 0; i < sizeof(id_attributes) / sizeof(*id_attributes); i++) {
        is_usual |= strcmp(attribute, id_attributes[i]) == 0;
    }
    return rule->identity_attribute != NULL ? strcmp(attribute, rule->identity_attribute) == 0
                                            : is_usual;
}

/* The attributes with the id, and those that the search filter compares with the user name. */
static struct slice user_attributes(const struct config_outside *rule, struct buf *out)
{
    if (rule->identity_attribute != NULL) {
        buf_put_cstr(out, rule->identity_attribute);
    } else {
        for (size_t i = 0; i < sizeof(id_attributes) / sizeof(*id_attributes); i++) {
            buf_put_cstr(out, id_attributes[i]);
        }
    }
    const char *filter = rule->base_dn != NULL ? rule->search_filter : "";
    for (const char *at = strchr(filter, '('); at != NULL; at = strchr(at + 1, '(')) {
        size_t len = strcspn(at + 1, "(=");
        if (text_has_prefix(at + 1 + len, "=$username)")) {
            buf_put(out, at + 1, len);
            buf_put_u8(out, 0);
        }
    }
    return buf_slice(out);
}

/* A role's label is JSON, so a subject must not have arbitrary bytes. */
static void put_ascii(struct buf *out, const char *text)
{
    for (const unsigned char *c = (const unsigned char *)text; *c != '\0'; c++) {
        buf_printf(out, *c >= ' ' && *c <= '~' && *c != '%' ? "%c" : "%%%02x", *c);
    }
    buf_put_u8(out, 0);
}

static void take_entry(struct account *q, const struct buf *found)
{
    for (struct directory_value v = {0}; directory_next(found, &v);) {
        if (is_id(q->rule, v.attribute)) {
            put_ascii(&q->subject, v.text);
        } else if (v.text[0] != '\0') {
            buf_put_cstr(&q->aliases, v.text);
            for (size_t i = 0, len = strlen(v.text); i <= len;
                 i++) { /* as create_roles spells it */
                buf_put_u8(&q->aliases, (uint8_t)tolower((unsigned char)v.text[i]));
            }
        }
    }
}

static struct status *find_user(struct directory_link *link, struct account *q)
{
    SCOPED_BUF(text);
    SCOPED_BUF(names);
    SCOPED_BUF(found);
    const char *base = q->rule->base_dn, *filter = expand_filter(q->rule->search_filter, q, &text);
    TRY(bind_as_service(link, q));
    struct directory_search search = {base, filter, user_attributes(q->rule, &names), 2};
    struct status *st = directory_link_search(link, search, &found);
    if (status_is(st, STATUS_LIMIT) || count_entries(&found) > 1) {
        status_free(st);
        return status_new(DENIED, "more than one entry below \"%s\" matches %s", base, filter);
    }
    if (st != NULL) { /* No password has been checked yet, so the next server may be asked. */
        st->code = STATUS_UNAVAILABLE;
        return st;
    }
    struct directory_value entry = {0};
    if (!directory_next(&found, &entry) ||
        entry.dn[0] == '\0') { /* That bind would be anonymous. */
        return status_new(DENIED, "no entry below \"%s\" matches %s", base, filter);
    }
    q->dn = mem_strdup(entry.dn);
    take_entry(q, &found);
    return NULL;
}

/* Some servers allow nothing but binds, so a failure only means that the id is unknown. The DN then
 * takes its place, and does not open a role that is bound to an id. */
static void find_subject(struct directory_link *link, struct account *q)
{
    SCOPED_BUF(text);
    SCOPED_BUF(found);
    struct directory_search search = {q->dn, NULL, user_attributes(q->rule, &text), 1};
    if (strchr(q->dn, '=') != NULL && !text_is_same(q->rule->identity_attribute, "dn") &&
        !status_consume(directory_link_search(link, search, &found))) {
        take_entry(q, &found);
    }
    if (q->subject.len == 0) {
        buf_printf(&q->subject, SUBJECT_DN_PREFIX);
        put_ascii(&q->subject, directory_plain_dn(q->dn, &text));
    }
}

/* ---- groups ---- */

static bool is_same_dn(const char *x, const char *y)
{
    SCOPED_BUF(plain_x);
    SCOPED_BUF(plain_y);
    return strcmp(directory_plain_dn(x, &plain_x), directory_plain_dn(y, &plain_y)) == 0;
}

/* A filter for a group's name, or for the first part of its DN. The DN's escapes suit a filter too. */
static void put_group_filter(struct buf *out, const struct config_outside *rule, const char *group)
{
    SCOPED_BUF(plain);
    buf_put_u8(out, '(');
    if (config_group_is_dn(group)) {
        for (const char *c = directory_plain_dn(group, &plain); strchr(",+", *c) == NULL; c++) {
            buf_printf(out, strchr("*()", *c) != NULL ? "\\%02x" : "%c", *c);
        }
    } else {
        buf_printf(out, "%s=", rule->group_attribute);
        put_filter_value(out, group);
    }
    buf_put_u8(out, ')');
}

static struct status *search_groups(struct directory_link *link, const struct config_outside *rule,
                                    const struct buf *filter, struct buf *out)
{
    struct slice attribute = slice_make(rule->group_attribute, strlen(rule->group_attribute) + 1);
    struct directory_search search = {rule->group_base_dn, (const char *)filter->data, attribute,
                                      GROUPS_MAX};
    return directory_link_search(link, search, out);
}

/* The full list shows a wrong group_attribute, and `sherd login test` prints it. If it is longer than
 * the server allows, the groups that the rules name are enough. */
static struct status *search_memberships(struct directory_link *link, const struct account *q,
                                         struct buf *out)
{
    SCOPED_BUF(all);
    SCOPED_BUF(named);
    const char *filter = expand_filter(q->rule->group_filter, q, &all);
    struct status *st = search_groups(link, q->rule, &all, out);
    if (!status_is(st, STATUS_LIMIT)) {
        return st;
    }
    status_free(st);
    buf_printf(&named, filter[0] == '(' ? "(&%s(|" : "(&(%s)(|", filter);
    for (const char *group = NULL; next_text(&q->wanted_groups, &group);) {
        put_group_filter(&named, q->rule, group);
    }
    buf_put_cstr(&named, "))");
    return search_groups(link, q->rule, &named, out);
}

/* A name in a rule means the group of that name directly below group_base_dn, or else the only one
 * in the subtree. `own` has the user's groups. */
static struct status *check_namesakes(struct directory_link *link, struct account *q,
                                      const struct buf *own, const char *name)
{
    SCOPED_BUF(text);
    SCOPED_BUF(found);
    bool is_member = false;
    buf_printf(&text, "%s=%s,", q->rule->group_attribute, name);
    buf_put_cstr(&text, q->rule->group_base_dn);
    for (struct directory_value v = {0}; directory_next(own, &v);) {
        if (strcasecmp(v.text, name) == 0) {
            if (is_same_dn(v.dn, (const char *)text.data)) {
                return NULL;
            }
            is_member = true;
        }
    }
    if (!is_member || config_group_is_dn(name)) {
        return NULL;
    }
    buf_clear(&text);
    put_group_filter(&text, q->rule, name);
    buf_put_u8(&text, 0);
    TRY(search_groups(link, q->rule, &text, &found));
    if (count_entries(&found) > 1) {
        buf_put_cstr(&q->namesakes, name);
    }
    return NULL;
}

/* Lists the names of the user's groups, and the DNs of them that rules have, as the rules spell them. */
static struct status *find_groups(struct directory_link *link, struct account *q)
{
    SCOPED_BUF(found);
    bool has_name = false;
    TRY(search_memberships(link, q, &found));
    for (struct directory_value v = {0}; directory_next(&found, &v);) {
        has_name |= v.text[0] != '\0';
        if (v.text[0] != '\0' && !config_group_is_dn(v.text)) { /* A name must not pass for a DN. */
            buf_put_cstr(&q->groups, v.text);
        }
        for (const char *group = NULL;
             v.attribute[0] == '\0' && next_text(&q->wanted_groups, &group);) {
            if (config_group_is_dn(group) && is_same_dn(group, v.dn)) {
                buf_put_cstr(&q->groups, group);
            }
        }
    }
    if (found.len > 0 && !has_name) {
        return status_new(INVALID,
                          "no group that was found below \"%s\" shows the attribute \"%s\"",
                          q->rule->group_base_dn, q->rule->group_attribute);
    }
    for (const char *group = NULL; next_text(&q->wanted_groups, &group);) {
        TRY(check_namesakes(link, q, &found, group));
    }
    return NULL;
}

/* ---- the whole question ---- */

/* A server that refuses an anonymous bind works too. */
static struct status *probe(struct directory_link *link, const struct account *q)
{
    struct status *st =
        q->rule->bind_dn != NULL ? bind_as_service(link, q) : directory_link_bind(link, "", "");
    if (status_is(st, STATUS_DENIED)) {
        status_free(st);
        return NULL;
    }
    return st;
}

struct status *account_ask(struct account *q, struct directory_link *link)
{
    const struct config_outside *rule = q->rule;
    if (q->user == NULL) {
        return probe(link, q);
    }
    mem_free(q->dn);
    q->dn = NULL;
    buf_clear(&q->subject);
    buf_clear(&q->aliases);
    buf_clear(&q->groups);
    buf_clear(&q->namesakes);
    if (rule->base_dn != NULL) {
        TRY(find_user(link, q));
    } else {
        q->dn = mem_printf("%s%s%s", rule->prefix, q->user, rule->suffix);
    }
    ASSERT(q->dn != NULL);
    TRY(status_wrap(directory_link_bind(link, q->dn, q->password), "bind as \"%s\"", q->dn));
    directory_link_set_deadline(link, q->deadline_ms);
    if (q->subject.len == 0) {
        find_subject(link, q);
    }
    if (rule->group_base_dn == NULL) {
        return NULL;
    }
    TRY(bind_as_service(link, q));
    return find_groups(link, q);
}

static struct name_list names_of(const struct buf *list, struct arena *a)
{
    size_t count = 0;
    for (const char *name = NULL; next_text(list, &name);) {
        count++;
    }
    struct name_list names = {.v = ARENA_ARRAY(a, const char *, count + 1)};
    for (const char *name = NULL; next_text(list, &name);) {
        names.v[names.count++] = arena_strdup(a, name);
    }
    return names;
}

struct outside_identity account_identity(const struct account *q, struct arena *a)
{
    struct name_list groups = names_of(&q->groups, a);
    return (struct outside_identity){.name = arena_strdup(a, q->dn),
                                     .groups = groups.v,
                                     .group_count = groups.count,
                                     .subject = arena_strdup(a, (const char *)q->subject.data),
                                     .aliases = names_of(&q->aliases, a),
                                     .namesakes = names_of(&q->namesakes, a)};
}
