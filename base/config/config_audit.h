/* The section `audit` of the configuration. */
#ifndef BASE_CONFIG_AUDIT_H
#define BASE_CONFIG_AUDIT_H

#include "base/config.h"
#include "conf.h"

struct audit_rules *config_audit_create(void); /* the defaults */
void config_audit_destroy(struct audit_rules *r);
void config_audit_copy(struct audit_rules *to, const struct audit_rules *from);
/* target: the struct config. */
struct status *config_audit_parse(struct conf *c, struct conf_node *map, const char *where,
                                  void *target) STATUS_MUST_CHECK;
/* Its part of config_each(). Lists of names are only counted. */
void config_audit_each(const struct audit_rules *r,
                       void (*fn)(void *ctx, const char *key, const char *value), void *ctx);

#endif
