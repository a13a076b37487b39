/* pg_hba_file_rules: the rules of sql.access, or the defaults that apply without them (frontend/login.c). */
#include "system_internal.h"

#include "base/config/outside.h"
#include "catalog/acl.h"
#include "router_internal.h"

#include <arpa/inet.h>

/* A rule holds an IPv4 address behind ::ffff:0:0/96. */
static void put_network(struct row_maker *m, const struct config_rule *rule)
{
    static const uint8_t v4_prefix[12] = {[10] = 0xff, 0xff};
    if (rule->bits == 0) {
        put_text(m, "all");
        put_null(m);
        return;
    }
    uint8_t mask[16] = {};
    for (unsigned i = 0; i < rule->bits; i++) {
        mask[i / 8] |= (uint8_t)(0x80U >> i % 8);
    }
    bool is_v4 = rule->bits >= 96 && memcmp(rule->network, v4_prefix, sizeof(v4_prefix)) == 0;
    int family = is_v4 ? AF_INET : AF_INET6;
    size_t skipped = is_v4 ? sizeof(v4_prefix) : 0;
    char text[INET6_ADDRSTRLEN];
    put_copy(m, inet_ntop(family, rule->network + skipped, text, sizeof(text)));
    put_copy(m, inet_ntop(family, mask + skipped, text, sizeof(text)));
}

static const char *ldap_servers(struct arena *a, const struct config_outside *o)
{
    const char *urls = nullptr;
    for (size_t i = 0; i < o->server_count; i++) {
        urls = i == 0 ? o->servers[i].url : arena_printf(a, "%s %s", urls, o->servers[i].url);
    }
    return urls;
}

/* Only the options that are listed here are shown, so that a new secret cannot appear by oversight. */
static void put_options(struct row_maker *m, const struct config_outside *o)
{
    if (o == nullptr) {
        put_null(m);
        return;
    }
    const struct {
        const char *name, *value;
    } shown[] = {{"ldapurl", ldap_servers(m->a, o)},
                 {"ldaptls", o->starts_tls ? "1" : nullptr},
                 {"ldapprefix", o->prefix},
                 {"ldapsuffix", o->suffix},
                 {"ldapbasedn", o->base_dn},
                 {"ldapbinddn", o->bind_dn},
                 {"ldapsearchfilter", o->base_dn != nullptr ? o->search_filter : nullptr},
                 {"issuer", o->issuer},
                 {"audience", o->audience},
                 {"scope", o->method == LOGIN_OAUTH ? o->scope : nullptr}};
    const char *options[sizeof(shown) / sizeof(*shown)];
    int n = 0;
    for (size_t i = 0; i < sizeof(shown) / sizeof(*shown); i++) {
        if (shown[i].value != nullptr && shown[i].value[0] != '\0') {
            options[n++] = arena_printf(m->a, "%s=%s", shown[i].name, shown[i].value);
        }
    }
    put_texts(m, options, n);
}

static void put_name(struct row_maker *m, const char *name)
{
    const char *copy = arena_strdup(m->a, name != nullptr ? name : "all");
    put_texts(m, &copy, 1);
}

static void rule_row(struct row_maker *m, const struct config_rule *rule, int number,
                     const char *type)
{
    put_int(m, number);
    put_text(m, type);
    put_name(m, rule->database);
    put_name(m, rule->user);
    if (strcmp(type, "local") == 0) {
        put_nulls(m, 2);
    } else {
        put_network(m, rule);
    }
    put_text(m, rule->method == LOGIN_SCRAM ? "scram-sha-256" : config_method_name(rule->method));
    put_options(m, rule->outside);
    put_null(m);
    system_row_set(m->out, "rule_number", datum_int(number));
    row_end(m);
}

FILL(pg_hba_file_rules)
{
    FILL_UNUSED(f);
    if (!actor_is_super(env_user(&x->env))) { /* A right to read all tables is not enough. */
        return status_hint(
            status_sql(DENIED, "42501", "permission denied for view pg_hba_file_rules"),
            "Only a superuser can read the login rules.");
    }
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_hba_file_rules");
    const struct config *cfg = x->env.router->config;
    struct config_rule fallback = {.method =
                                       config_asks_passwords(cfg) ? LOGIN_SCRAM : LOGIN_TRUST};
    const struct config_rule *rules = cfg->rule_count > 0 ? cfg->rules : &fallback;
    size_t count = cfg->rule_count > 0 ? cfg->rule_count : 1;
    int number = 0;
    if (cfg->rule_count == 0 && cfg->tls != nullptr) {
        rule_row(&m, &(struct config_rule){.method = LOGIN_CERT}, ++number, "hostssl");
    }
    for (const struct config_rule *rule = rules; rule < rules + count; rule++) {
        number++;
        if (rule->bits == 0 && cfg->socket_dir != nullptr) {
            rule_row(&m, rule, number, "local");
        }
        rule_row(&m, rule, number, cfg->tls != nullptr ? "hostssl" : "host");
    }
    return nullptr;
}
