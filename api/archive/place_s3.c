/*
 * An S3-compatible store as a place. The wrapper of libcurl, which also signs the requests.
 *
 * Only the endpoint of the URL is ever spoken to: there is no default, no proxy and no redirection,
 * and credentials come from one file. libcurl 7.88 signs path and query as they are written, so
 * queries are written sorted and escaped, and paths have only characters that need no escape.
 */
#include "place.h"

#include "base/mem.h"
#include "base/scoped.h"

#include <curl/curl.h>
#include <openssl/sha.h>

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#define PLAIN "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._"
enum { TRIES = 4, PAUSE_US = 100000, CONNECT_S = 10, SILENT_S = 20 };

struct s3 {
    CURL *curl;
    char *bucket, *prefix; /* the prefix is empty or ends with a slash */
    char *endpoint, *region, *profile;
    char *key_id, *secret, *token;
    bool is_in_profile; /* while the credentials are read */
};

/* Takes the value if the text is "name=value". */
static bool take(const char *text, const char *name, char **out)
{
    size_t n = strlen(name);
    if (strncmp(text, name, n) != 0 || text[n] != '=') {
        return false;
    }
    mem_free(*out);
    *out = mem_strdup(text + n + 1);
    return true;
}

static struct status *take_credential(void *ctx, const char *line)
{
    struct s3 *s = ctx;
    size_t n = strlen(s->profile);
    if (line[0] == '[') {
        s->is_in_profile = strncmp(line + 1, s->profile, n) == 0 && line[n + 1] == ']';
    } else if (s->is_in_profile) {
        take(line, "aws_access_key_id", &s->key_id);
        take(line, "aws_secret_access_key", &s->secret);
        take(line, "aws_session_token", &s->token);
    }
    return NULL;
}

static bool is_made_of(const char *text, const char *letters)
{
    return text[strspn(text, letters)] == '\0';
}

static char *trim_slashes(char *text)
{
    for (size_t n = strlen(text); n > 0 && text[n - 1] == '/'; n--) {
        text[n - 1] = '\0';
    }
    return text;
}

static bool read_url(struct s3 *s, char *query)
{
    char *path = trim_slashes(strsep(&query, "?"));
    s->bucket = mem_strdup(strsep(&path, "/"));
    s->prefix = path != NULL ? mem_printf("%s/", path) : mem_strdup("");
    s->region = mem_strdup("us-east-1");
    s->profile = mem_strdup("default");
    while (query != NULL) {
        const char *part = trim_slashes(strsep(&query, "&"));
        if (!take(part, "endpoint", &s->endpoint) && !take(part, "region", &s->region) &&
            !take(part, "credentials", &s->profile)) {
            return false;
        }
    }
    return s->endpoint != NULL &&
           (strncmp(s->endpoint, "https://", 8) == 0 || strncmp(s->endpoint, "http://", 7) == 0) &&
           is_made_of(strstr(s->endpoint, "//") + 2, PLAIN ":[]") && s->bucket[0] != '\0' &&
           is_made_of(s->bucket, PLAIN) && is_made_of(s->region, PLAIN) &&
           is_made_of(s->prefix, PLAIN "/") && strstr(s->prefix, "./") == NULL;
}

static struct status *s3_open(struct place *p, const char *rest)
{
    struct s3 *s = p->state = MEM_NEW(struct s3);
    char *text = mem_strdup(rest);
    bool is_good = read_url(s, text);
    mem_free(text);
    if (!is_good) { /* not shown: somebody may have written a secret into it */
        return status_hint(status_new(INVALID, "invalid URL of an S3 store"),
                           "Write s3://bucket/prefix?endpoint=https://host[:port][&region=name]"
                           "[&credentials=profile], with letters, digits and -._ in the names.");
    }
    if (p->config->credentials_file != NULL) {
        TRY(secrets_read(p->config->credentials_file, take_credential, s));
    }
    if (s->key_id == NULL || s->secret == NULL) {
        return status_hint(
            status_sql(DENIED, "28000", "backup.credentials_file has no credentials \"%s\"",
                       s->profile),
            "Write aws_access_key_id and aws_secret_access_key below a line [%s].", s->profile);
    }
    s->curl = curl_easy_init();
    return s->curl != NULL ? NULL : status_new(INTERNAL, "could not start libcurl");
}

static void s3_close(void *state)
{
    struct s3 *s = state;
    char *texts[] = {s->bucket,  s->prefix, s->endpoint, s->region,
                     s->profile, s->key_id, s->secret,   s->token};
    for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++) {
        if (texts[i] != NULL) {
            explicit_bzero(texts[i], strlen(texts[i]));
        }
        mem_free(texts[i]);
    }
    curl_easy_cleanup(s->curl);
    mem_free(s);
}

/* ---- one request ---- */

struct exchange {
    const char *method, *name;
    const char *query, *range; /* or NULL; a query goes to the bucket */
    struct slice body;
    struct buf *answer;
    long code;
};

static size_t receive(char *data, size_t size, size_t count, void *ctx)
{
    struct buf *answer = ctx;
    buf_put(answer, data, size * count);
    return answer->len <= BLOCK_BYTES_MAX ? size * count : 0;
}

/* The text of the next <tag> of the XML, which goes on behind it; data NULL: there is none. */
static struct slice element(struct slice *xml, const char *tag)
{
    const uint8_t *at = xml->len > 0 ? memmem(xml->data, xml->len, tag, strlen(tag)) : NULL;
    if (at == NULL) {
        return (struct slice){0};
    }
    at += strlen(tag);
    *xml = slice_make(at, xml->len - (size_t)(at - xml->data));
    const uint8_t *end = memchr(at, '<', xml->len);
    return end != NULL ? slice_make(at, (size_t)(end - at)) : (struct slice){0};
}

static struct slice first_element(const struct buf *xml, const char *tag)
{
    struct slice rest = buf_slice(xml), text = element(&rest, tag);
    return text.data != NULL ? text : slice_str("");
}

static struct curl_slist *headers_of(const struct s3 *s, struct slice body)
{
    SCOPED_BUF(line);
    uint8_t digest[SHA256_DIGEST_LENGTH];
    SHA256(body.data, body.len, digest);
    buf_printf(&line, "x-amz-content-sha256: ");
    for (size_t i = 0; i < sizeof(digest); i++) {
        buf_printf(&line, "%02x", digest[i]);
    }
    buf_put_u8(&line, 0);
    struct curl_slist *l = curl_slist_append(NULL, (const char *)line.data);
    if (s->token != NULL) {
        char *token = mem_printf("x-amz-security-token: %s", s->token);
        l = curl_slist_append(l, token);
        mem_free(token);
    }
    return body.len > 0 ? curl_slist_append(l, "Content-Type: application/octet-stream") : l;
}

static CURLcode send_once(const struct s3 *s, struct exchange *x)
{
    CURL *c = s->curl;
    struct curl_slist *headers = headers_of(s, x->body);
    char *signer = mem_printf("aws:amz:%s:s3", s->region);
    char *url = x->query != NULL
                    ? mem_printf("%s/%s?%s", s->endpoint, s->bucket, x->query)
                    : mem_printf("%s/%s/%s%s", s->endpoint, s->bucket, s->prefix, x->name);
    curl_easy_reset(c); /* keeps the connection */
    curl_easy_setopt(c, CURLOPT_URL, url);
    curl_easy_setopt(c, CURLOPT_PROXY, "");
    curl_easy_setopt(c, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(c, CURLOPT_CONNECTTIMEOUT, (long)CONNECT_S);
    curl_easy_setopt(c, CURLOPT_LOW_SPEED_LIMIT, 1L);
    curl_easy_setopt(c, CURLOPT_LOW_SPEED_TIME, (long)SILENT_S);
    curl_easy_setopt(c, CURLOPT_AWS_SIGV4, signer);
    curl_easy_setopt(c, CURLOPT_USERNAME, s->key_id);
    curl_easy_setopt(c, CURLOPT_PASSWORD, s->secret);
    curl_easy_setopt(c, CURLOPT_HTTPHEADER, headers);
    curl_easy_setopt(c, CURLOPT_CUSTOMREQUEST, x->method);
    curl_easy_setopt(c, CURLOPT_RANGE, x->range);
    curl_easy_setopt(c, CURLOPT_WRITEFUNCTION, receive);
    curl_easy_setopt(c, CURLOPT_WRITEDATA, x->answer);
    if (x->body.len > 0) {
        curl_easy_setopt(c, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)x->body.len);
        curl_easy_setopt(c, CURLOPT_POSTFIELDS, x->body.data);
    }
    buf_clear(x->answer);
    CURLcode result = curl_easy_perform(c);
    curl_easy_getinfo(c, CURLINFO_RESPONSE_CODE, &x->code);
    curl_slist_free_all(headers);
    mem_free(signer);
    mem_free(url);
    return result;
}

/* All requests may be repeated. */
static struct status *exchange(struct place *p, struct exchange *x)
{
    const struct s3 *s = p->state;
    CURLcode result = send_once(s, x);
    for (unsigned i = 1; i < TRIES && result != CURLE_OPERATION_TIMEDOUT &&
                         (result != CURLE_OK || x->code >= 500 || x->code == 429);
         i++) {
        usleep((unsigned)PAUSE_US << i);
        result = send_once(s, x);
    }
    if (result != CURLE_OK) {
        return status_new(IO, "could not reach \"%s\": %s", s->endpoint,
                          curl_easy_strerror(result));
    }
    if (x->code / 100 == 2) {
        return NULL;
    }
    struct slice why = first_element(x->answer, "<Code>");
    if (x->code == 404 && x->query == NULL && !slice_eq(why, slice_str("NoSuchBucket"))) {
        return place_missing(p, x->name);
    }
    return status_sql(IO, x->code == 403 ? "28000" : "58030",
                      "\"%s\" has refused %s of \"%s\": %ld %.*s", s->endpoint, x->method, x->name,
                      x->code, (int)strspn((const char *)why.data, PLAIN), (const char *)why.data);
}

/* ---- operations ---- */

static struct status *s3_put(struct place *p, const char *name, struct slice bytes)
{
    SCOPED_BUF(answer);
    return exchange(p, &(struct exchange){"PUT", name, .body = bytes, .answer = &answer});
}

static struct status *s3_get(struct place *p, const char *name, uint64_t offset, size_t len,
                             struct buf *out)
{
    SCOPED_BUF(answer);
    char range[48];
    (void)snprintf(range, sizeof(range), "%" PRIu64 "-%" PRIu64, offset, offset + len - 1);
    struct exchange x = {"GET", name, .range = range, .answer = &answer};
    TRY(exchange(p, &x));
    size_t skip = x.code == 206 ? 0 : offset; /* a store may send all of it */
    if (answer.len > skip) {
        buf_put(out, answer.data + skip, answer.len - skip < len ? answer.len - skip : len);
    }
    return NULL;
}

static void put_escaped(struct buf *out, struct slice text)
{
    for (size_t i = 0; i < text.len; i++) {
        buf_printf(out, strchr(PLAIN "~", text.data[i]) != NULL ? "%c" : "%%%02X", text.data[i]);
    }
}

static bool read_listing(const struct s3 *s, const struct buf *answer, struct buf *out)
{
    struct slice xml = buf_slice(answer), prefix = slice_str(s->prefix);
    while (element(&xml, "<Contents>").data != NULL) {
        struct slice again = xml, key = element(&again, "<Key>"), size = element(&xml, "<Size>");
        if (key.len == 0 || size.len == 0 || !slice_has_prefix(key, prefix) ||
            memchr(key.data, 0, key.len) != NULL) {
            return false;
        }
        buf_put(out, key.data + prefix.len, key.len - prefix.len);
        buf_put_u8(out, 0);
        buf_put_u64(out, strtoull((const char *)size.data, NULL, 10));
    }
    return out->len <= BLOCK_BYTES_MAX;
}

static struct status *s3_list(struct place *p, const char *folder, struct buf *out)
{
    const struct s3 *s = p->state;
    SCOPED_BUF(answer);
    SCOPED_BUF(query);
    for (;;) {
        buf_printf(&query, "list-type=2&prefix=");
        put_escaped(&query, slice_str(s->prefix));
        put_escaped(&query, slice_str(folder));
        buf_put_u8(&query, 0);
        TRY(exchange(p, &(struct exchange){"GET", folder, (char *)query.data, .answer = &answer}));
        bool is_all = slice_eq(first_element(&answer, "<IsTruncated>"), slice_str("false"));
        struct slice token = first_element(&answer, "<NextContinuationToken>");
        if (!read_listing(s, &answer, out) || (!is_all && token.len == 0)) {
            return status_new(IO, "\"%s\" has sent a list that cannot be read", s->endpoint);
        }
        if (is_all) {
            return NULL;
        }
        buf_clear(&query);
        buf_printf(&query, "continuation-token=");
        put_escaped(&query, token);
        buf_put_u8(&query, '&');
    }
}

static struct status *s3_remove(struct place *p, const char *name)
{
    SCOPED_BUF(answer);
    struct status *st = exchange(p, &(struct exchange){"DELETE", name, .answer = &answer});
    if (status_is(st, STATUS_NOT_FOUND)) {
        status_free(st);
        return NULL;
    }
    return st;
}

const struct place_ops place_s3_ops = {s3_open, s3_close, NULL, s3_put, s3_get, s3_list, s3_remove};
