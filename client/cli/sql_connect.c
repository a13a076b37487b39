/* Where the shell connects to: lists of hosts, URLs, and what to say when it is the wrong port. */
#include "sql.h"

#include "base/mem.h"
#include "base/scoped.h"
#include "cert.h"

#include <ctype.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* A server of PostgreSQL's protocol answers the request for TLS with one letter. */
static bool answers_as_postgres(const struct addrinfo *at)
{
    static const uint8_t request[] = {0, 0, 0, 8, 0x04, 0xd2, 0x16, 0x2f};
    const struct timeval limit = {.tv_sec = 1};
    char answer[2] = {0};
    int fd = socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return false;
    }
    bool has_letter = setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit)) == 0 &&
                      setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit)) == 0 &&
                      connect(fd, at->ai_addr, at->ai_addrlen) == 0 &&
                      write(fd, request, sizeof(request)) > 0 &&
                      read(fd, answer, sizeof(answer)) == 1;
    (void)close(fd);
    return has_letter && (answer[0] == 'S' || answer[0] == 'N');
}

/* For the first of the endpoints, of which the error tells; NULL unless it is an SQL port. */
static const char *wrong_port_hint(struct arena *a, const char *endpoints)
{
    char *host = arena_strndup(a, endpoints, strcspn(endpoints, ","));
    char *colon = strrchr(host, ':');
    const struct addrinfo wish = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *found;
    uint16_t port;
    if (colon == NULL || !parse_port(colon + 1, &port)) {
        return NULL;
    }
    *colon = '\0';
    host[strcspn(host, "]")] = '\0';
    if (getaddrinfo(host + (host[0] == '['), colon + 1, &wish, &found) != 0) {
        return NULL;
    }
    bool is_sql = false;
    for (const struct addrinfo *at = found; at != NULL && !is_sql; at = at->ai_next) {
        is_sql = answers_as_postgres(at);
    }
    freeaddrinfo(found);
    return is_sql ? arena_printf(a,
                                 "Port %d is for PostgreSQL clients such as psql. This shell needs "
                                 "the gRPC port, usually the next one: %d.",
                                 port, port + 1)
                  : NULL;
}

static void on_notice(void *ctx, const sherd_error *notice)
{
    const struct shell *sh = ctx;
    if (sh->observer == NULL || !sh->observer->takes_notice(sh->observer, notice)) {
        shell_report(sh, sherd_error_severity(notice), notice, NULL);
    }
}

const char *shell_default_user(void)
{
    const char *user = getenv("SHERD_USER");
    return user != NULL && user[0] != '\0' ? user : SHERD_DEFAULT_USER;
}

const char *shell_current_host(const struct shell *sh, struct arena *a, const char **out_port)
{
    char *host = arena_strdup(a, sherd_endpoint(sh->connection)), *colon = strrchr(host, ':');
    *out_port = colon + 1;
    colon[host[0] == '[' ? -1 : 0] = '\0';
    return host + (host[0] == '[');
}

static const char *const *session_settings(const struct shell *sh, struct arena *a)
{
    size_t count = 0;
    while (sh->observer != NULL && sh->observer->settings[count] != NULL) {
        count++;
    }
    const char **settings = ARENA_ARRAY(a, const char *, count + 5);
    for (size_t i = 0; i < count; i++) {
        settings[i] = sh->observer->settings[i];
    }
    if (sh->application_name != NULL) {
        settings[count++] = "application_name";
        settings[count++] = sh->application_name;
    }
    if (sh->client_encoding != NULL && sh->client_encoding[0] != '\0' &&
        strcmp(sh->client_encoding, "auto") != 0) {
        settings[count++] = "client_encoding";
        settings[count] = sh->client_encoding;
    }
    return settings;
}

bool shell_connect(struct shell *sh, const char *database)
{
    char *endpoints = NULL;
    char *list = mem_strdup(sh->host);
    char *save = NULL;
    for (char *h = strtok_r(list, ",", &save); h != NULL; h = strtok_r(NULL, ",", &save)) {
        const char *colon = strchr(h, ':');
        bool has_port = (h[0] == '[' && strstr(h, "]:") != NULL) ||
                        (h[0] != '[' && colon != NULL && strchr(colon + 1, ':') == NULL);
        bool is_bare_v6 = h[0] != '[' && colon != NULL && !has_port;
        char *one = has_port     ? mem_strdup(h)
                    : is_bare_v6 ? mem_printf("[%s]:%u", h, sh->port)
                                 : mem_printf("%s:%u", h, sh->port);
        char *all = mem_printf("%s%s%s", endpoints == NULL ? "" : endpoints,
                               endpoints == NULL ? "" : ",", one);
        mem_free(endpoints);
        mem_free(one);
        endpoints = all;
    }
    struct sherd_options o = SHERD_OPTIONS_INIT;
    o.endpoints = endpoints == NULL ? "" : endpoints;
    o.user = sh->user;
    o.password = sh->password;
    o.database = database;
    o.on_notice = on_notice;
    o.notice_ctx = sh;
    SCOPED_ARENA(a);
    o.settings = session_settings(sh, a);
    sherd_connection *c = NULL;
    sherd_error *e = certs_connect_sql(o, &c);
    if (e != NULL && strcmp(sherd_error_sqlstate(e), "28P01") == 0 && shell_is_interactive(sh)) {
        char *typed = password_ask(sh->user);
        o.password = sh->password = shell_keep(sh, typed);
        password_forget(typed);
        sherd_error_free(e);
        e = certs_connect_sql(o, &c);
    }
    bool is_unreached = e != NULL && strcmp(sherd_error_sqlstate(e), "08001") == 0;
    const char *hint = is_unreached ? wrong_port_hint(a, o.endpoints) : NULL;
    mem_free(list);
    mem_free(endpoints);
    if (e != NULL) {
        shell_error(sh, e, NULL, hint);
        return false;
    }
    shell_disconnect(sh);
    sh->connection = c;
    char *copy = mem_strdup(database);
    mem_free(sh->database);
    sh->database = copy;
    return true;
}

/* ---- URLs and keyword=value pairs ---- */

static bool url_is(const char *text)
{
    return strncmp(text, "sherd://", 8) == 0 || strncmp(text, "postgres://", 11) == 0 ||
           strncmp(text, "postgresql://", 13) == 0;
}

/* Ends text at the mark. Returns what followed it, or NULL. */
static char *cut_at(char *text, char mark)
{
    char *at = text != NULL ? strchr(text, mark) : NULL;
    if (at != NULL) {
        *at++ = '\0';
    }
    return at;
}

/* In place. A part that is absent or empty leaves *out as it is. */
static bool decode(char *part, const char **out)
{
    if (part == NULL || part[0] == '\0') {
        return true;
    }
    char *to = part;
    for (const char *s = part; *s != '\0'; s++) {
        if (*s != '%') {
            *to++ = *s;
            continue;
        }
        if (!isxdigit((unsigned char)s[1]) || !isxdigit((unsigned char)s[2]) ||
            strncmp(s, "%00", 3) == 0) {
            return shell_complain("sherd: invalid percent-encoding in the URL");
        }
        const char digits[] = {s[1], s[2], '\0'};
        *to++ = (char)strtol(digits, NULL, 16);
        s += 2;
    }
    *to = '\0';
    *out = part;
    return true;
}

static bool set_parameter(struct shell *sh, const char *name, const char *value,
                          const char **database)
{
    const char **text = strcmp(name, "dbname") == 0             ? database
                        : strcmp(name, "host") == 0             ? &sh->host
                        : strcmp(name, "user") == 0             ? &sh->user
                        : strcmp(name, "password") == 0         ? &sh->password
                        : strcmp(name, "application_name") == 0 ? &sh->application_name
                        : strcmp(name, "client_encoding") == 0  ? &sh->client_encoding
                                                                : NULL;
    if (text == NULL && strcmp(name, "port") != 0 && strcmp(name, "certs") != 0) {
        return shell_refuse(
            sh,
            "the connection parameter \"%s\" is not supported: use host, port, dbname, "
            "user, password, certs, application_name or client_encoding",
            name);
    }
    if (value == NULL || *value == '\0') {
        return true;
    }
    if (text != NULL) {
        *text = shell_keep(sh, value);
        return true;
    }
    if (strcmp(name, "certs") == 0) {
        return setenv(CERTS_VARIABLE, value, 1) == 0;
    }
    return parse_port(value, &sh->port) || shell_fail(sh, "\"%s\" is not a port", value);
}

static bool set_encoded(struct shell *sh, const char *name, char *part, const char **database)
{
    const char *value = NULL;
    return decode(part, &value) && set_parameter(sh, name, value, database);
}

static bool url_apply(struct shell *sh, char *url, const char **database)
{
    char *first = url + strcspn(url, ":") + strlen("://");
    char *query = cut_at(first, '?');
    char *path = cut_at(first, '/');
    char *hosts = cut_at(first, '@');
    char *user = hosts != NULL ? first : NULL;
    bool is_well = set_encoded(sh, "password", cut_at(user, ':'), database) &&
                   set_encoded(sh, "user", user, database) &&
                   set_encoded(sh, "host", hosts != NULL ? hosts : first, database) &&
                   set_encoded(sh, "dbname", path, database);
    while (is_well && query != NULL && query[0] != '\0') {
        char *next = cut_at(query, '&');
        is_well = set_encoded(sh, query, cut_at(query, '='), database);
        query = next;
    }
    return is_well;
}

/* The name of a database may contain "=" too, so one of the usual keywords must be there. */
bool conninfo_is(const char *text)
{
    for (const char *s = text; *s != '\0'; s += strcspn(s, BLANKS)) {
        s += strspn(s, BLANKS);
        if ((skip_word(&s, "dbname") || skip_word(&s, "host") || skip_word(&s, "port") ||
             skip_word(&s, "user")) &&
            *s == '=') {
            return true;
        }
    }
    return url_is(text);
}

bool conninfo_apply(struct shell *sh, const char *text, const char **database)
{
    SCOPED_ARENA(a);
    if (url_is(text)) {
        return url_apply(sh, arena_strdup(a, text), database);
    }
    for (const char *s = text; *(s += strspn(s, BLANKS)) != '\0';) {
        SCOPED_BUF(value);
        const char *name = arena_strndup(a, s, strcspn(s, BLANKS "="));
        s += strlen(name);
        s += strspn(s, BLANKS);
        if (*s++ != '=') {
            return shell_fail(sh, "missing \"=\" after \"%s\" in the connection string", name);
        }
        s += strspn(s, BLANKS);
        bool is_quoted = *s == '\'';
        for (s += is_quoted; strchr(is_quoted ? "'" : BLANKS, *s) == NULL; s++) {
            s += *s == '\\' && s[1] != '\0';
            buf_put(&value, s, 1);
        }
        if (is_quoted && *s++ != '\'') {
            return shell_fail(sh, "unterminated quoted string in the connection string");
        }
        buf_put_u8(&value, 0);
        if (!set_parameter(sh, name, (const char *)value.data, database)) {
            return false;
        }
    }
    return true;
}

/* ---- \connect ---- */

/* Removes double quotes, but keeps the case. NULL stands for "-", which keeps the old value. */
static const char *connect_argument(struct arguments *in)
{
    char *word = argument_name(in), *to = word;
    if (word == NULL || (!in->was_quoted && strcmp(word, "-") == 0)) {
        return NULL;
    }
    bool is_quoted = false;
    for (const char *s = word; *s != '\0'; s++) {
        if (*s == '"' && !(is_quoted && s[1] == '"')) {
            is_quoted = !is_quoted;
        } else {
            s += *s == '"';
            *to++ = *s;
        }
    }
    *to = '\0';
    return word;
}

/* Fills in what the command has left out. The server stays the same unless another one is named,
 * and a password is never passed on to another server or user. */
static bool complete_target(struct shell *sh, const struct shell *old, bool reuses,
                            const char **database)
{
    SCOPED_ARENA(a);
    const char *port_text, *host = shell_current_host(old, a, &port_text);
    uint16_t port = (uint16_t)strtol(port_text, NULL, 10);
    sh->host = sh->host != NULL ? sh->host : shell_keep(sh, host);
    sh->port = sh->port != 0 ? sh->port : port;
    bool is_same_server =
        sh->port == port &&
        (strcmp(sh->host, host) == 0 || strcmp(sh->host, sherd_endpoint(old->connection)) == 0);
    if (is_same_server) {
        sh->host = old->host;
        sh->port = old->port;
    }
    sh->user = sh->user != NULL ? sh->user : reuses ? old->user : shell_default_user();
    *database = *database != NULL ? *database : reuses ? old->database : sh->user;
    if (sh->password == NULL) {
        bool is_same = is_same_server && strcmp(sh->user, old->user) == 0;
        sh->password = is_same ? old->password : getenv("SHERD_PASSWORD");
    }
    return sh->observer == NULL ||
           (is_same_server && strcmp(*database, sh->observer->database) == 0) ||
           shell_refuse(sh, "\\connect: this script may not connect to another database");
}

bool run_connect(struct shell *sh, struct arguments *in)
{
    static const char option[] = "-reuse-previous=";
    const char *first = connect_argument(in), *database = NULL;
    bool reuses = true, has_option = first != NULL && strncmp(first, option, strlen(option)) == 0;
    if (has_option && !shell_parse_bool(sh, "-reuse-previous", first + strlen(option), &reuses)) {
        return shell_refuse(sh, "\\connect has invalid arguments");
    }
    first = has_option ? connect_argument(in) : first;
    const char *user = connect_argument(in), *host = connect_argument(in),
               *port = connect_argument(in);
    bool is_conninfo = first != NULL && (url_is(first) || strchr(first, '=') != NULL);
    if (is_conninfo && (user != NULL || host != NULL || port != NULL)) {
        return shell_refuse(
            sh, "\\connect has invalid arguments: nothing may follow a connection string");
    }
    struct shell old = *sh;
    sh->host = sh->user = sh->password = NULL;
    sh->port = 0;
    bool is_well = (is_conninfo ? conninfo_apply(sh, first, &database)
                                : set_parameter(sh, "dbname", first, &database)) &&
                   set_parameter(sh, "user", user, NULL) && set_parameter(sh, "host", host, NULL) &&
                   set_parameter(sh, "port", port, NULL) &&
                   complete_target(sh, &old, has_option ? reuses : !is_conninfo, &database);
    if (is_well && sh->abort_code == 0 && shell_connect(sh, database)) {
        sherd_set_reconnect(sh->connection, shell_is_interactive(sh));
        variables_of_connection(sh);
        shell_say(sh, "You are now connected to database \"%s\" as user \"%s\"%s.", sh->database,
                  sh->user,
                  sh->host == old.host
                      ? ""
                      : arena_printf(in->a, " on host \"%s\" at port \"%s\"",
                                     variable_get(sh, "HOST"), variable_get(sh, "PORT")));
        return true;
    }
    old.texts = sh->texts;
    *sh = old;
    /* What follows is meant for the other database. The exit codes are psql's. */
    sh->abort_code = sh->depth == 0                        ? EXIT_FAILED
                     : variable_is_on(sh, "ON_ERROR_STOP") ? EXIT_SCRIPT
                                                           : EXIT_USAGE;
    return shell_fail(sh, "\\connect failed: %s",
                      shell_is_interactive(sh) ? "the previous connection is kept"
                                               : "the script stops here");
}
