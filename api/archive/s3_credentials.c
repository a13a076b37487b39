/* The profiles of the credentials file, and the choice between them and the environment. */
#include "s3_credentials.h"

#include "base/mem.h"
#include "base/scoped.h"
#include "base/text_file.h"
#include "place.h"
#include "s3_environment.h"

#include <strings.h>

struct profile_reader {
    const char *name;
    struct s3_credentials *credentials;
    char *allowed_endpoint;
    bool is_inside; /* the current line belongs to the profile */
};

static void forget(char **secret)
{
    if (*secret != NULL) {
        explicit_bzero(*secret, strlen(*secret));
    }
    mem_free(*secret);
    *secret = NULL;
}

void s3_credentials_deinit(struct s3_credentials *c)
{
    forget(&c->key_id);
    forget(&c->secret);
    forget(&c->token);
}

static const char *skip_word(const char *text, const char *word)
{
    return strncasecmp(text, word, strlen(word)) == 0 ? text + strlen(word) : text;
}

static bool begins_section(const char *text, const char *name)
{
    return strncmp(text, name, strlen(name)) == 0 && text[strlen(name)] == ']';
}

/* Takes the value of "name=value" or "name:value", which may be quoted. */
static void take_value(const char *line, const char *name, char **out)
{
    const char *rest = skip_word(line, name);
    if (rest == line || (*rest != '=' && *rest != ':')) {
        return;
    }
    struct slice value = text_file_bare_value(rest + 1);
    forget(out);
    *out = value.len > 0 ? mem_strndup(value.data, value.len) : NULL;
}

/* The line has no blanks. AWS's config file writes "[profile name]", and a shell "export NAME=". */
static struct status *take_line(void *ctx, const char *line)
{
    struct profile_reader *r = ctx;
    if (line[0] == '[') {
        r->is_inside = begins_section(line + 1, r->name) ||
                       begins_section(skip_word(line + 1, "profile"), r->name);
    } else if (r->is_inside) {
        const char *assignment = skip_word(line, "export");
        take_value(assignment, "aws_access_key_id", &r->credentials->key_id);
        take_value(assignment, "aws_secret_access_key", &r->credentials->secret);
        take_value(assignment, "aws_session_token", &r->credentials->token);
        take_value(assignment, "allowed_endpoint", &r->allowed_endpoint);
    }
    return NULL;
}

static struct status *check_endpoint(const char *allowed, const struct s3_target *target,
                                     const char *hint)
{
    size_t len = strlen(target->endpoint);
    if (strncasecmp(allowed, target->endpoint, len) == 0 &&
        allowed[len + strspn(allowed + len, "/")] == '\0') {
        return NULL;
    }
    return status_hint(
        status_sql(DENIED, "28000", "the credentials may not be sent to \"%s\"", target->endpoint),
        "%s", hint);
}

static struct status *choose_source(const struct profile_reader *r, const struct s3_target *target)
{
    struct s3_credentials *c = r->credentials;
    if (c->key_id != NULL && c->secret != NULL) {
        if (r->allowed_endpoint == NULL) {
            return NULL;
        }
        return check_endpoint(r->allowed_endpoint, target,
                              "Their profile in backup.credentials_file has another "
                              "allowed_endpoint.");
    }
    if (c->key_id != NULL || c->secret != NULL) {
        return status_sql(DENIED, "28000",
                          "the profile \"%s\" of backup.credentials_file has no %s", r->name,
                          c->key_id == NULL ? "aws_access_key_id" : "aws_secret_access_key");
    }
    if (strcmp(r->name, "default") != 0 || !s3_environment_has_credentials()) {
        return status_hint(status_sql(DENIED, "28000",
                                      "backup.credentials_file has no credentials \"%s\"", r->name),
                           "Write aws_access_key_id and aws_secret_access_key below a line [%s]. "
                           "AWS_* variables apply only if the URL names no credentials.",
                           r->name);
    }
    SCOPED_ARENA(a);
    c->is_from_environment = true;
    return check_endpoint(
        s3_environment_store_endpoint(a, target->region), target,
        "Credentials from the environment go only to the endpoint in "
        "AWS_ENDPOINT_URL_S3 or AWS_ENDPOINT_URL, or else to "
        "https://s3.REGION.amazonaws.com, where REGION is the region of the URL.");
}

struct status *s3_credentials_open(struct s3_credentials *c, const struct config_backup *config,
                                   const struct s3_target *target)
{
    s3_credentials_deinit(c);
    c->is_from_environment = false;
    /* Lines above the first section belong to the default profile. */
    struct profile_reader r = {.name = target->profile,
                               .credentials = c,
                               .is_inside = strcmp(target->profile, "default") == 0};
    struct status *st = NULL;
    if (config->credentials_file != NULL) {
        st = secrets_read(config->credentials_file, take_line, &r);
    }
    if (st == NULL) {
        st = choose_source(&r, target);
    }
    mem_free(r.allowed_endpoint);
    return st;
}

struct status *s3_credentials_renew(struct s3_credentials *c, const struct config_backup *config,
                                    const struct s3_target *target, bool has_expired)
{
    if (has_expired && c->is_from_environment) {
        s3_environment_discard(c);
    }
    if (has_expired) {
        TRY(s3_credentials_open(c, config, target));
    }
    if (!c->is_from_environment) {
        return NULL;
    }
    s3_credentials_deinit(c);
    return s3_environment_credentials(config->ca_file, c);
}
