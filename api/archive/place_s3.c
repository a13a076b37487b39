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
#include <openssl/evp.h>
#include <openssl/sha.h>

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#define PLAIN "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._"
enum { CONNECT_S = 10, SILENT_S = 20, MESSAGE_BYTES_MAX = 300 };

struct s3 {
    CURL *curl;
    const char *ca_file;   /* or NULL */
    char *bucket, *prefix; /* the prefix is empty or ends with a slash */
    char *endpoint, *region, *profile;
    char *key_id, *secret, *token;
    bool has_expired;   /* the token has: the credentials are read again */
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

static void forget(char **secret)
{
    if (*secret != NULL) {
        explicit_bzero(*secret, strlen(*secret));
    }
    mem_free(*secret);
    *secret = NULL;
}

static struct status *read_credentials(const struct place *p)
{
    struct s3 *s = p->state;
    forget(&s->key_id);
    forget(&s->secret);
    forget(&s->token);
    s->is_in_profile = false;
    if (p->config->credentials_file != NULL) {
        TRY(secrets_read(p->config->credentials_file, take_credential, s));
    }
    if (s->key_id == NULL || s->secret == NULL) {
        return status_hint(
            status_sql(DENIED, "28000", "backup.credentials_file has no credentials \"%s\"",
                       s->profile),
            "Write aws_access_key_id and aws_secret_access_key below a line [%s].", s->profile);
    }
    return NULL;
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
    TRY(read_credentials(p));
    s->ca_file = p->config->ca_file;
    s->curl = curl_easy_init();
    return s->curl != NULL ? NULL : status_new(INTERNAL, "could not start libcurl");
}

static void s3_close(void *state)
{
    struct s3 *s = state;
    char **texts[] = {&s->bucket,  &s->prefix, &s->endpoint, &s->region,
                      &s->profile, &s->key_id, &s->secret,   &s->token};
    for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++) {
        forget(texts[i]);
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
    if (body.len == 0) {
        return l;
    }
    /* Buckets with Object Lock refuse an upload without Content-MD5. */
    uint8_t md5[EVP_MAX_MD_SIZE];
    char header[64] = "Content-MD5: ";
    unsigned md5_len = 0;
    if (EVP_Digest(body.data, body.len, md5, &md5_len, EVP_md5(), NULL) == 1) {
        EVP_EncodeBlock((uint8_t *)header + strlen(header), md5, (int)md5_len);
        l = curl_slist_append(l, header);
    }
    return curl_slist_append(l, "Content-Type: application/octet-stream");
}

/* The tarball's libcurl looks for the system's authorities only where Debian keeps them. Returns
 * NULL if they are there, or nowhere. */
static const char *system_authorities(void)
{
    static const char *const others[] = {"/etc/pki/tls/certs/ca-bundle.crt", /* Red Hat */
                                         "/etc/ssl/ca-bundle.pem"};          /* SUSE */
    if (access("/etc/ssl/certs/ca-certificates.crt", R_OK) != 0) {
        for (size_t i = 0; i < sizeof(others) / sizeof(*others); i++) {
            if (access(others[i], R_OK) == 0) {
                return others[i];
            }
        }
    }
    return NULL;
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
    const char *authorities = s->ca_file != NULL ? s->ca_file : system_authorities();
    if (authorities != NULL) {
        curl_easy_setopt(c, CURLOPT_CAINFO, authorities);
        curl_easy_setopt(c, CURLOPT_CAPATH, NULL);
    }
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

static struct status *unreachable(const struct s3 *s, CURLcode result)
{
    const char *why = curl_easy_strerror(result);
    switch (result) {
    case CURLE_COULDNT_RESOLVE_HOST:
    case CURLE_COULDNT_CONNECT:
    case CURLE_SSL_CONNECT_ERROR:
    case CURLE_OPERATION_TIMEDOUT:
    case CURLE_SEND_ERROR:
    case CURLE_RECV_ERROR:
    case CURLE_GOT_NOTHING:
    case CURLE_PARTIAL_FILE:
    case CURLE_HTTP2:
    case CURLE_HTTP2_STREAM:
        return status_sql(UNAVAILABLE, "58030", "could not reach \"%s\": %s", s->endpoint, why);
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_CACERT_BADFILE:
        return status_hint(status_new(IO, "could not reach \"%s\": %s", s->endpoint, why),
                           "Name the store's certificate authority in backup.ca_file (--ca-file on "
                           "the command line), or install the package ca-certificates.");
    default:
        return status_new(IO, "could not reach \"%s\": %s", s->endpoint, why);
    }
}

static bool is_one_of(struct slice code, const char *const *names)
{
    while (*names != NULL && !slice_eq(code, slice_str(*names))) {
        names++;
    }
    return *names != NULL;
}

/* The store's error code and message, as one line without control characters. */
static void put_reason(struct buf *out, const struct buf *answer)
{
    struct slice parts[] = {first_element(answer, "<Code>"), first_element(answer, "<Message>")};
    for (size_t i = 0; i < 2 && parts[i].len > 0; i++) {
        buf_printf(out, "%s", i == 0 ? " " : ": ");
        for (size_t k = 0; k < parts[i].len && k < MESSAGE_BYTES_MAX; k++) {
            uint8_t c = parts[i].data[k];
            buf_put_u8(out, c >= ' ' && c <= '~' ? c : '?');
        }
    }
    buf_put_u8(out, 0);
}

static struct status *refusal(struct s3 *s, const struct exchange *x)
{
    static const char *const expired[] = {"ExpiredToken", "TokenRefreshRequired", "InvalidToken",
                                          NULL};
    static const char *const passing[] = {"RequestTimeout", "SlowDown",       "OperationAborted",
                                          "BadDigest",      "IncompleteBody", NULL};
    SCOPED_BUF(reason);
    put_reason(&reason, x->answer);
    struct slice code = first_element(x->answer, "<Code>");
    bool is_expired = is_one_of(code, expired);
    bool may_pass = is_expired || is_one_of(code, passing) || x->code == 408 || x->code == 429 ||
                    (x->code >= 500 && x->code != 501);
    const char *sqlstate = is_expired || x->code == 403 ? "28000" : "58030";
    char *text = mem_printf("\"%s\" has refused %s of \"%s\": %ld%s", s->endpoint, x->method,
                            x->name, x->code, (const char *)reason.data);
    struct status *st = may_pass ? status_sql(UNAVAILABLE, sqlstate, "%s", text)
                                 : status_sql(IO, sqlstate, "%s", text);
    mem_free(text);
    s->has_expired = is_expired;
    return is_expired ? status_hint(st, "Write a new token into backup.credentials_file.") : st;
}

/* All requests may be repeated. UNAVAILABLE asks place_aside() to do so. */
static struct status *exchange(struct place *p, struct exchange *x)
{
    struct s3 *s = p->state;
    if (s->has_expired) {
        TRY(read_credentials(p));
        s->has_expired = false;
    }
    CURLcode result = send_once(s, x);
    if (result != CURLE_OK) {
        return unreachable(s, result);
    }
    p->has_answered = true;
    if (x->code / 100 == 2) {
        return NULL;
    }
    struct slice why = first_element(x->answer, "<Code>");
    if (x->code == 404 && x->query == NULL && !slice_eq(why, slice_str("NoSuchBucket"))) {
        return place_missing(p, x->name);
    }
    return refusal(s, x);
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
