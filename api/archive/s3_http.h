/* What the requests to an S3 store and to a source of credentials share: the options of libcurl,
 * its errors, and the reading of answers. No request uses a proxy or follows a redirection. */
#ifndef API_ARCHIVE_S3_HTTP_H
#define API_ARCHIVE_S3_HTTP_H

#include "base/buf.h"
#include "base/status.h"

#include <curl/curl.h>

/* The characters that need no escape in a URL. */
#define S3_PLAIN "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._"

/* Whether the text is http:// or https:// with a host, an optional port, and nothing else. */
bool s3_is_endpoint(const char *text);
void s3_put_escaped(struct buf *out, struct slice text);

/* Resets the handle, which keeps its connection. ca_file may be NULL. */
void s3_request_prepare(CURL *curl, const char *url, const char *ca_file, struct buf *answer);
/* UNAVAILABLE if another attempt may succeed. */
struct status *s3_unreachable(const char *endpoint, CURLcode result);

/* The text of the next <tag>, after which `xml` then continues. Its data is NULL if there is
 * none. */
struct slice s3_next_element(struct slice *xml, const char *tag);
/* The text of the first <tag>, or an empty text. */
struct slice s3_first_element(const struct buf *xml, const char *tag);
/* Appends a server's error code and message as a C string without control characters. A part that
 * repeats a piece of the token of the request, which may be NULL, is left out. */
void s3_put_reason(struct buf *out, struct slice code, struct slice message, const char *token);

#endif
