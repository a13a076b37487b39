/* See s3_environment.h. */
#include "s3_environment.h"

#include "base/log.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "base/text_file.h"
#include "s3_http.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#define KEY_ID "AWS_ACCESS_KEY_ID"
#define SECRET_KEY "AWS_SECRET_ACCESS_KEY"
#define IDENTITY_FILE "AWS_WEB_IDENTITY_TOKEN_FILE"
#define RELATIVE_URI "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"
#define FULL_URI "AWS_CONTAINER_CREDENTIALS_FULL_URI"
#define AUTHORIZATION "AWS_CONTAINER_AUTHORIZATION_TOKEN"

enum {
    TOKEN_BYTES_MAX = 64 << 10,
    REQUEST_S = 30,
    RENEW_BEFORE_S = 300,
    RETRY_S = 30,            /* after a failed renewal, while the old credentials are valid */
    DEFAULT_LIFETIME_S = 900 /* of credentials that come without an expiry */
};

/* The mutex is held during a request, so that only one thread asks. */
static struct {
    pthread_mutex_t lock;
    struct s3_credentials credentials; /* key_id is NULL if there are none */
    time_t renew_at, expires_at;
    struct status *outage; /* the last failure, which those who have waited for the lock share */
    time_t outage_at;
} shared = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* ---- variables and token files ---- */

/* NULL if it is unset or empty. */
static const char *variable(struct arena *a, const char *name)
{
    const char *text = getenv(name);
    struct slice value = text_file_bare_value(text != NULL ? text : "");
    return value.len > 0 ? arena_strndup(a, value.data, value.len) : NULL;
}

static const char *either_variable(struct arena *a, const char *first, const char *second)
{
    const char *value = variable(a, first);
    return value != NULL ? value : variable(a, second);
}

/* Credentials and tokens go into headers, where a line break would begin another header. */
static struct status *check_printable(const char *what, const char *text)
{
    for (const char *c = text; c != NULL && *c != '\0'; c++) {
        if (*c < ' ' || *c > '~') {
            return status_sql(DENIED, "28000",
                              "%s holds a line break or a character that is not printable ASCII",
                              what);
        }
    }
    return NULL;
}

/* The file is read for each request, because Kubernetes replaces it. */
static struct status *read_token(struct arena *a, const char *name, const char **out)
{
    const char *path = variable(a, name);
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return status_sql(DENIED, "28000", "could not read %s, \"%s\": %s", name, path,
                          strerror(errno));
    }
    char *text = ARENA_ARRAY(a, char, TOKEN_BYTES_MAX + 1);
    size_t len = fread(text, 1, TOKEN_BYTES_MAX, file);
    bool is_whole = feof(file) != 0;
    (void)fclose(file);
    text[len] = '\0';
    TRY(text_file_drop_mark(path, text, &len));
    struct slice token = text_file_bare_value(text);
    if (!is_whole || token.len == 0 || strlen(text) != len) {
        return status_sql(DENIED, "28000", "%s, \"%s\", must be a text file of 1 byte to 64 kB",
                          name, path);
    }
    *out = arena_strndup(a, token.data, token.len);
    return check_printable(name, *out);
}

bool s3_environment_has_credentials(void)
{
    SCOPED_ARENA(a);
    return either_variable(a, KEY_ID, SECRET_KEY) != NULL || variable(a, IDENTITY_FILE) != NULL ||
           either_variable(a, RELATIVE_URI, FULL_URI) != NULL;
}

/* ---- addresses ---- */

/* Customers of AWS control some names under amazonaws.com, so only a region's form is accepted:
 * two letters, a hyphen, and no dot. */
static bool is_aws_region(const char *region)
{
    return strspn(region, "abcdefghijklmnopqrstuvwxyz") == 2 && region[2] == '-' &&
           region[strspn(region, "abcdefghijklmnopqrstuvwxyz0123456789-")] == '\0';
}

static const char *aws_endpoint(struct arena *a, const char *service, const char *region)
{
    return arena_printf(a, "https://%s.%s.amazonaws.com%s", service, region,
                        strncmp(region, "cn-", 3) == 0 ? ".cn" : "");
}

const char *s3_environment_store_endpoint(struct arena *a, const char *region)
{
    const char *given = either_variable(a, "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL");
    if (given != NULL) {
        return given;
    }
    return is_aws_region(region) ? aws_endpoint(a, "s3", region) : "";
}

const char *s3_environment_sts_url(struct arena *a)
{
    const char *given = either_variable(a, "AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL");
    if (given != NULL) {
        return given;
    }
    const char *region = either_variable(a, "AWS_REGION", "AWS_DEFAULT_REGION");
    return region != NULL && is_aws_region(region) ? aws_endpoint(a, "sts", region)
                                                   : "https://sts.amazonaws.com";
}

/* The URL without its path, which may be a secret. NULL if it is no URL of HTTP or HTTPS. */
static char *endpoint_of(struct arena *a, const char *url)
{
    const char *slashes = strstr(url, "//");
    if (slashes == NULL) {
        return NULL;
    }
    char *endpoint = arena_strndup(a, url, (size_t)(strchrnul(slashes + 2, '/') - url));
    return s3_is_endpoint(endpoint) ? endpoint : NULL;
}

/* Loopback, and the addresses of the agents of ECS and EKS. It cuts the port off `host`. */
static bool is_on_this_machine(char *host)
{
    static const char *const hosts[] = {"localhost", "[::1]", "169.254.170.2", "169.254.170.23",
                                        "[fd00:ec2::23]"};
    char *port = strchr(host[0] == '[' ? strchrnul(host, ']') : host, ':');
    if (port != NULL) {
        *port = '\0';
    }
    for (size_t i = 0; i < sizeof(hosts) / sizeof(*hosts); i++) {
        if (strcmp(host, hosts[i]) == 0) {
            return true;
        }
    }
    struct in_addr address;
    return inet_pton(AF_INET, host, &address) == 1 && ntohl(address.s_addr) >> 24 == 127;
}

struct status *s3_environment_container_url(struct arena *a, const char **out)
{
    const char *path = variable(a, RELATIVE_URI);
    if (path != NULL && path[0] != '/') {
        return status_sql(DENIED, "28000", RELATIVE_URI " must begin with a slash");
    }
    const char *url =
        path != NULL ? arena_printf(a, "http://169.254.170.2%s", path) : variable(a, FULL_URI);
    char *endpoint = url != NULL ? endpoint_of(a, url) : NULL;
    if (endpoint == NULL ||
        (strncmp(endpoint, "http://", 7) == 0 && !is_on_this_machine(endpoint + 7))) {
        return status_sql(DENIED, "28000",
                          FULL_URI " must begin with https://, or with http:// and a loopback "
                                   "address or the address of the ECS or EKS agent");
    }
    *out = url;
    return NULL;
}

/* ---- answers ---- */

/* Decodes the rest of a JSON string, and moves *at behind it. Only ASCII is decoded exactly. */
static char *json_string(struct arena *a, const char **at, const char *end)
{
    SCOPED_BUF(text);
    const char *c = *at;
    for (; c < end && *c != '"'; c++) {
        if (*c != '\\' || c + 1 == end) {
            buf_put_u8(&text, (uint8_t)*c);
        } else if (*++c == 'u' && end - c > 4) {
            unsigned long code = strtoul(arena_strndup(a, c + 1, 4), NULL, 16);
            buf_put_u8(&text, code > 0 && code < 128 ? (uint8_t)code : '\n');
            c += 4;
        } else {
            buf_put_u8(&text, isalpha((unsigned char)*c) ? '\n' : (uint8_t)*c);
        }
    }
    buf_put_u8(&text, 0);
    *at = c < end ? c + 1 : end;
    return arena_strdup(a, c < end ? (const char *)text.data : "");
}

/* The first string member of that name, or an empty text. */
static const char *json_member(struct arena *a, const struct buf *json, const char *name)
{
    if (json->len == 0) {
        return "";
    }
    const char *c = (const char *)json->data, *end = c + json->len, *previous = "";
    for (char separator = 0; c < end;) {
        char next = *c++;
        if (next == '"') {
            const char *text = json_string(a, &c, end);
            if (separator == ':' && strcasecmp(previous, name) == 0) {
                return text;
            }
            previous = text;
            separator = 0;
        } else if (!isspace((unsigned char)next)) {
            separator = next;
        }
    }
    return "";
}

/* STS answers in XML, and a container's endpoint in JSON. */
static const char *answer_field(struct arena *a, const struct buf *answer, const char *name)
{
    struct slice text = s3_first_element(answer, arena_printf(a, "<%s>", name));
    if (text.len == 0) {
        return json_member(a, answer, name);
    }
    text = text_file_bare_value(arena_strndup(a, text.data, text.len));
    return arena_strndup(a, text.data, text.len);
}

/* A time of RFC 3339, or 0. */
static time_t parse_time(const char *text)
{
    struct tm parts = {0};
    const char *rest = strptime(text, "%Y-%m-%dT%H:%M:%S", &parts);
    if (rest == NULL || strptime(rest + strspn(rest, ".0123456789"), "%z", &parts) == NULL) {
        return 0;
    }
    long offset_s = parts.tm_gmtoff;
    return timegm(&parts) - offset_s;
}

static struct status *fill(const char *source, const char *key_id, const char *secret,
                           const char *token, struct s3_credentials *out)
{
    TRY(check_printable(source, key_id));
    TRY(check_printable(source, secret));
    TRY(check_printable(source, token));
    s3_credentials_deinit(out);
    out->key_id = mem_strdup(key_id);
    out->secret = mem_strdup(secret);
    out->token = token != NULL && token[0] != '\0' ? mem_strdup(token) : NULL;
    return NULL;
}

/* ---- temporary credentials ---- */

struct credentials_request {
    const char *url;
    const char *form;        /* to post, or NULL */
    const char *token;       /* in the form, or else the Authorization header; or NULL */
    const char *token_field; /* the name of the session token in the answer */
};

static void put_field(struct buf *form, const char *name, const char *value)
{
    buf_printf(form, "&%s=", name);
    s3_put_escaped(form, slice_str(value));
}

static struct status *web_identity_request(struct arena *a, struct credentials_request *out)
{
    const char *role = variable(a, "AWS_ROLE_ARN"), *session = variable(a, "AWS_ROLE_SESSION_NAME");
    if (role == NULL) {
        return status_sql(DENIED, "28000", IDENTITY_FILE " is set, but AWS_ROLE_ARN is not");
    }
    TRY(read_token(a, IDENTITY_FILE, &out->token));
    SCOPED_BUF(form);
    buf_printf(&form, "Action=AssumeRoleWithWebIdentity&Version=2011-06-15");
    put_field(&form, "RoleArn", role);
    put_field(&form, "RoleSessionName", session != NULL ? session : "sherd");
    put_field(&form, "WebIdentityToken", out->token);
    out->form = arena_strndup(a, form.data, form.len);
    out->url = s3_environment_sts_url(a);
    out->token_field = "SessionToken";
    return NULL;
}

static struct status *container_request(struct arena *a, struct credentials_request *out)
{
    TRY(s3_environment_container_url(a, &out->url));
    out->token_field = "Token";
    if (variable(a, AUTHORIZATION "_FILE") != NULL) {
        return read_token(a, AUTHORIZATION "_FILE", &out->token);
    }
    out->token = variable(a, AUTHORIZATION);
    return check_printable(AUTHORIZATION, out->token);
}

static CURLcode send_request(struct arena *a, const struct credentials_request *q,
                             const char *ca_file, struct buf *answer, long *out_code)
{
    CURL *curl = curl_easy_init();
    if (curl == NULL) {
        return CURLE_FAILED_INIT;
    }
    struct curl_slist *headers = NULL;
    s3_request_prepare(curl, q->url, ca_file, answer);
    curl_easy_setopt(curl, CURLOPT_TIMEOUT, (long)REQUEST_S);
    if (q->form != NULL) {
        curl_easy_setopt(curl, CURLOPT_POSTFIELDS, q->form);
    } else if (q->token != NULL) {
        headers = curl_slist_append(NULL, arena_printf(a, "Authorization: %s", q->token));
        curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers);
    }
    CURLcode result = curl_easy_perform(curl);
    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, out_code);
    curl_easy_cleanup(curl);
    curl_slist_free_all(headers);
    return result;
}

static struct status *refusal(struct arena *a, const struct credentials_request *q, long http_code,
                              const struct buf *answer)
{
    SCOPED_BUF(reason);
    const char *code = answer_field(a, answer, "Code");
    s3_put_reason(&reason, slice_str(code), slice_str(answer_field(a, answer, "Message")),
                  q->token);
    const char *text = arena_printf(a, "\"%s\" has refused to issue credentials: %ld%s",
                                    endpoint_of(a, q->url), http_code, (const char *)reason.data);
    bool may_pass = http_code >= 500 || http_code == 429 || strcmp(code, "Throttling") == 0 ||
                    strcmp(code, "IDPCommunicationError") == 0;
    return may_pass ? status_sql(UNAVAILABLE, "28000", "%s", text)
                    : status_sql(DENIED, "28000", "%s", text);
}

/* Replaces the shared credentials, or leaves them as they are if it fails. */
static struct status *fetch(const char *ca_file)
{
    SCOPED_ARENA(a);
    SCOPED_BUF(answer);
    struct credentials_request q = {.url = ""};
    TRY(variable(a, IDENTITY_FILE) != NULL ? web_identity_request(a, &q)
                                           : container_request(a, &q));
    const char *endpoint = endpoint_of(a, q.url);
    if (endpoint == NULL) {
        return status_sql(DENIED, "28000",
                          "AWS_ENDPOINT_URL_STS or AWS_ENDPOINT_URL must have the form "
                          "https://host[:port]");
    }
    long code = 0;
    CURLcode result = send_request(a, &q, ca_file, &answer, &code);
    if (result != CURLE_OK) {
        return status_wrap(s3_unreachable(endpoint, result), "could not get credentials");
    }
    if (code != 200) {
        return refusal(a, &q, code, &answer);
    }
    const char *key_id = answer_field(a, &answer, "AccessKeyId");
    const char *secret = answer_field(a, &answer, "SecretAccessKey");
    const char *expiry = answer_field(a, &answer, "Expiration");
    time_t expires_at = expiry[0] != '\0' ? parse_time(expiry) : time(NULL) + DEFAULT_LIFETIME_S;
    if (key_id[0] == '\0' || secret[0] == '\0' || expires_at == 0) {
        return status_sql(IO, "28000", "\"%s\" has sent credentials that cannot be read", endpoint);
    }
    TRY(fill(arena_printf(a, "the answer of \"%s\"", endpoint), key_id, secret,
             answer_field(a, &answer, q.token_field), &shared.credentials));
    shared.expires_at = expires_at;
    return NULL;
}

/* Called with the lock. Credentials that live shortly are renewed after half of their time. */
static struct status *renew_if_due(const char *ca_file)
{
    if (shared.credentials.key_id != NULL && time(NULL) < shared.renew_at) {
        return NULL;
    }
    if (shared.outage != NULL && shared.outage_at == time(NULL)) {
        return status_copy(shared.outage);
    }
    struct status *st = fetch(ca_file);
    time_t now = time(NULL), half_s = (shared.expires_at - now) / 2;
    status_free(shared.outage);
    shared.outage = NULL;
    if (st == NULL) {
        shared.renew_at = shared.expires_at - (half_s < RENEW_BEFORE_S ? half_s : RENEW_BEFORE_S);
        return NULL;
    }
    if (shared.credentials.key_id != NULL && now < shared.expires_at) {
        LOGW("backup", "the S3 credentials expire in %ld s and could not be renewed: %s",
             (long)(shared.expires_at - now), st->message);
        status_free(st);
        shared.renew_at = now + 1 + (half_s < RETRY_S ? half_s : RETRY_S);
        return NULL;
    }
    if (status_is(st, STATUS_UNAVAILABLE)) {
        shared.outage = status_copy(st);
        shared.outage_at = now;
    }
    return st;
}

struct status *s3_environment_credentials(const char *ca_file, struct s3_credentials *out)
{
    SCOPED_ARENA(a);
    const char *key_id = variable(a, KEY_ID), *secret = variable(a, SECRET_KEY);
    if (key_id != NULL && secret != NULL) {
        return fill(KEY_ID ", " SECRET_KEY " or AWS_SESSION_TOKEN", key_id, secret,
                    variable(a, "AWS_SESSION_TOKEN"), out);
    }
    if (key_id != NULL || secret != NULL) {
        return status_sql(DENIED, "28000", "%s is set, but %s is not",
                          key_id != NULL ? KEY_ID : SECRET_KEY,
                          key_id != NULL ? SECRET_KEY : KEY_ID);
    }
    pthread_mutex_lock(&shared.lock);
    struct status *st = renew_if_due(ca_file);
    if (st == NULL) {
        const struct s3_credentials *c = &shared.credentials;
        st = fill("the answer", c->key_id, c->secret, c->token, out);
    }
    pthread_mutex_unlock(&shared.lock);
    return st;
}

void s3_environment_discard(const struct s3_credentials *refused)
{
    pthread_mutex_lock(&shared.lock);
    const char *token = shared.credentials.token;
    if (token != NULL && refused->token != NULL && strcmp(token, refused->token) == 0) {
        s3_credentials_deinit(&shared.credentials);
    }
    pthread_mutex_unlock(&shared.lock);
}
