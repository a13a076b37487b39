/* The rules of sql.access. IPv4 addresses are held as IPv6 has them, behind ::ffff:0:0/96. */
#include "config_access.h"

#include "base/config/outside.h"
#include "base/log.h"
#include "base/mem.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

#define RULES_MAX 1000

/* Returns how many bits its family has; 0: it is no address. */
static unsigned parse_address(const char *text, size_t len, uint8_t out[16])
{
    char *host = mem_strndup(text, len);
    memset(out, 0, 16);
    out[10] = out[11] = 0xff;
    unsigned bits = inet_pton(AF_INET, host, out + 12) == 1 ? 32
                    : inet_pton(AF_INET6, host, out) == 1   ? 128
                                                            : 0;
    mem_free(host);
    return bits;
}

static bool network_covers(const struct config_rule *r, const uint8_t address[16])
{
    bool covers = true;
    for (unsigned i = 0; covers && i < r->bits; i++) {
        covers = ((address[i / 8] ^ r->network[i / 8]) & (0x80 >> i % 8)) == 0;
    }
    return covers;
}

bool config_rule_covers(const struct config_rule *r, const char *host)
{
    uint8_t address[16];
    return r->bits == 0 ||
           (parse_address(host, strcspn(host, "%"), address) != 0 && network_covers(r, address));
}

static struct status *parse_network(struct conf *c, struct conf_node *value, const char *where,
                                    void *target)
{
    struct config_rule *r = target;
    const char *text = NULL;
    char *end = NULL;
    TRY(conf_scalar(c, value, where, &text));
    size_t len = strcspn(text, "/");
    unsigned most = parse_address(text, len, r->network);
    unsigned long bits = text[len] == '/' ? strtoul(text + len + 1, &end, 10) : most;
    if (most == 0 || bits > most || (end != NULL && (*end != '\0' || end == text + len + 1))) {
        return conf_error(c, value,
                          "\"%s\" must be an address, or a network as 10.0.0.0/8, not \"%.60s\"",
                          where, text);
    }
    r->bits = (unsigned)bits + 128 - most;
    return NULL;
}

const char *config_method_name(enum login_method m)
{
    static const char *const names[] = {
        [LOGIN_REJECT] = "reject", [LOGIN_TRUST] = "trust", [LOGIN_SCRAM] = "scram",
        [LOGIN_CERT] = "cert",     [LOGIN_LDAP] = "ldap",   [LOGIN_JWT] = "jwt",
        [LOGIN_OAUTH] = "oauth"};
    return names[m];
}

static struct status *parse_method(struct conf *c, struct conf_node *value, const char *where,
                                   void *target)
{
    const char *text = NULL;
    TRY(conf_scalar(c, value, where, &text));
    for (enum login_method m = LOGIN_REJECT; m <= LOGIN_OAUTH; m++) {
        if (strcmp(text, config_method_name(m)) == 0) {
            ((struct config_rule *)target)->method = m;
            return NULL;
        }
    }
    return conf_error(
        c, value, "\"%s\" must be scram, cert, ldap, jwt, oauth, trust or reject, not \"%.60s\"",
        where, text);
}

/* The method decides which other keys a rule may have, so it is read first. */
static struct status *find_method(struct conf *c, struct conf_node *key, const char *name,
                                  struct conf_node *value, const char *where, void *target)
{
    (void)key;
    return strcmp(name, "method") == 0 ? parse_method(c, value, where, target) : NULL;
}

static bool is_of_loopback(const struct config_rule *r)
{
    static const uint8_t v4[13] = {[10] = 0xff, 0xff, 127};
    return (r->bits >= 104 && memcmp(r->network, v4, sizeof(v4)) == 0) ||
           (r->bits == 128 && config_rule_covers(r, "::1"));
}

/* A role or a database may have such a name, so the rule is not refused. */
static void warn_of_hba_syntax(size_t number, const struct config_rule *r, const char *key,
                               const char *name)
{
    bool is_database = strcmp(key, "database") == 0;
    if (name != NULL &&
        (strchr(name, ',') != NULL || name[0] == '/' || name[0] == '@' ||
         (is_database && (strcmp(name, "sameuser") == 0 || strcmp(name, "samerole") == 0 ||
                          strcmp(name, "samegroup") == 0)))) {
        LOGW("config",
             "rule %zu of sql.access takes the %s \"%s\" as one name, %s pg_hba.conf: write a rule "
             "for each %s",
             number, key, name,
             r->method == LOGIN_REJECT ? "and also rejects all that it could mean in" : "unlike",
             key);
    }
}

static struct status *parse_rule(struct conf *c, struct conf_node *item, const char *where,
                                 void *target)
{
    static const struct conf_key keys[] = {
        {"network", CONF_CUSTOM, 0, 0, 0, NULL, parse_network},
        {"user", CONF_STRING, offsetof(struct config_rule, user), 0, 64, NULL, NULL},
        {"database", CONF_STRING, offsetof(struct config_rule, database), 0, 63, NULL, NULL},
        {"method", CONF_CUSTOM, 0, 0, 0, NULL, parse_method},
        CONF_END,
    };
    struct config *cfg = target;
    if (cfg->rule_count == RULES_MAX) {
        return conf_error(c, item, "\"%s\" has more than %d rules", where, RULES_MAX);
    }
    cfg->rules = mem_realloc(cfg->rules, sizeof(*cfg->rules) * (cfg->rule_count + 1));
    struct config_rule *r = &cfg->rules[cfg->rule_count++];
    *r = (struct config_rule){0};
    TRY(conf_each_pair(c, item, where, find_method, r));
    if (r->method >= LOGIN_LDAP) {
        r->outside = config_outside_create(r->method);
        TRY(conf_fill_two(c, item, where, keys, r, config_outside_keys(r->method), r->outside));
        return config_outside_finish(c, item, where, r);
    }
    TRY(conf_fill_map(c, item, where, keys, r));
    if (r->method == 0) {
        return conf_error(c, item, "a rule of \"%s\" has no \"method\"", where);
    }
    return r->method != LOGIN_TRUST || is_of_loopback(r)
               ? NULL
               : conf_error(c, item, "the method trust of \"%s\" needs a \"network\" of loopback",
                            where);
}

static bool scope_includes(const struct config_rule *outer, const struct config_rule *inner)
{
    bool has_database = outer->database == NULL || strcmp(outer->database, "all") == 0 ||
                        text_is_same(outer->database, inner->database);
    return has_database && outer->bits <= inner->bits && network_covers(outer, inner->network);
}

bool config_rules_are_alternatives(const struct config_rule *a, const struct config_rule *b)
{
    return a->outside != NULL && b->outside != NULL && a->user != NULL && a->user[0] == '+' &&
           text_is_same(b->user, a->user) &&
           (a->method == LOGIN_LDAP) != (b->method == LOGIN_LDAP) && scope_includes(a, b);
}

struct status *config_rules_parse(struct conf *c, struct conf_node *list, const char *where,
                                  void *config)
{
    const struct config *cfg = config;
    TRY(conf_each_item(c, list, where, parse_rule, config));
    for (size_t i = 0; i < cfg->rule_count; i++) {
        warn_of_hba_syntax(i + 1, &cfg->rules[i], "user", cfg->rules[i].user);
        warn_of_hba_syntax(i + 1, &cfg->rules[i], "database", cfg->rules[i].database);
    }
    return NULL;
}

static struct status *parse_proxy(struct conf *c, struct conf_node *item, const char *where,
                                  void *config)
{
    struct config *cfg = config;
    struct config_rule r = {0};
    TRY(parse_network(c, item, where, &r));
    cfg->proxies = mem_realloc(cfg->proxies, sizeof(r) * (cfg->proxy_count + 1));
    cfg->proxies[cfg->proxy_count++] = r;
    return NULL;
}

struct status *config_proxies_parse(struct conf *c, struct conf_node *list, const char *where,
                                    void *config)
{
    ((struct config *)config)->proxy_count = 0;
    return conf_each_item(c, list, where, parse_proxy, config);
}

/* Returns false for a Unix socket. */
static bool parse_peer(const char *peer, uint8_t out[16])
{
    const char *host = peer + (peer[0] == '[');
    return parse_address(host, strcspn(host, host == peer ? ":" : "%]"), out) != 0;
}

bool config_peer_is_proxy(const struct config *c, const char *peer)
{
    uint8_t address[16];
    bool is_listed = false;
    if (c->proxy_count > 0 && parse_peer(peer, address)) {
        for (size_t i = 0; !is_listed && i < c->proxy_count; i++) {
            is_listed = network_covers(&c->proxies[i], address);
        }
    }
    return is_listed;
}

bool config_peer_is_loopback(const char *peer)
{
    struct config_rule r = {.bits = 128};
    return parse_peer(peer, r.network) && is_of_loopback(&r);
}

struct status *config_rules_read_files(struct config *c)
{
    for (size_t i = 0; i < c->rule_count; i++) {
        if (c->rules[i].outside != NULL) {
            TRY(config_outside_read_files(c->rules[i].outside));
        }
    }
    return NULL;
}

void config_rules_copy(struct config *to, const struct config *from)
{
    config_rules_free(to);
    to->rule_count = from->rule_count;
    to->rules = mem_alloc(sizeof(*to->rules) * (from->rule_count + 1));
    for (size_t i = 0; i < from->rule_count; i++) {
        struct config_rule r = from->rules[i];
        r.user = r.user != NULL ? mem_strdup(r.user) : NULL;
        r.database = r.database != NULL ? mem_strdup(r.database) : NULL;
        config_outside_ref(r.outside);
        to->rules[i] = r;
    }
    to->proxy_count = from->proxy_count;
    to->proxies = mem_alloc(sizeof(*to->proxies) * (from->proxy_count + 1));
    for (size_t i = 0; i < from->proxy_count; i++) {
        to->proxies[i] = from->proxies[i];
    }
}

void config_rules_free(struct config *c)
{
    for (size_t i = 0; i < c->rule_count; i++) {
        mem_free(c->rules[i].user);
        mem_free(c->rules[i].database);
        config_outside_unref(c->rules[i].outside);
    }
    mem_free(c->rules);
    mem_free(c->proxies);
}
